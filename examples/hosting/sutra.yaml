sutra:
  # Every request needs a key or a token.
  auth.mode: required
  # This variable holds the first administrator's key.
  admin.api-key: env:ADMIN_API_KEY
