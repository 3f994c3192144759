channels:
  - { name: shop-orders, transport: http, bind: 'POST /channels/shop-orders', ack-mode: on-persist }
  - {
      name: parcel-delivered,
      transport: http,
      bind: 'POST /channels/parcel-delivered',
      ack-mode: on-persist,
      dead-letters: true,
    }
  - { name: reserve-stock, transport: pull }
  - { name: charge-card, transport: pull }
  - { name: book-parcel, transport: pull }
  - { name: book-courier, transport: pull }
