channels:
  - { name: list-accounts, transport: pull }
  - { name: settle, transport: pull }
  - { name: alerts, transport: pull }
