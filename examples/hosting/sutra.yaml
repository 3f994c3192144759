# The recommended settings. `sutra config --check` compares yours with them.
sutra:
  # Workers keep their tasks through a failover of the database.
  external-task.outage-grace: PT30S
  # With single sign-on, valid tokens still work while the provider is down.
  auth.oidc.outage-tolerance: PT1H
  # Every request needs a key or a token.
  auth.mode: required
  # This variable holds the first administrator's key.
  admin.api-key: env:ADMIN_API_KEY
