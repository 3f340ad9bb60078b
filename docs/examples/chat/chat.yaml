http:
  allowed_origins: ["http://127.0.0.1:8000"]
auth:
  jwt: { key: public.pem, manage: true }
streams:
  rules:
    - { prefix: "inbox/", event_max_age: 30d }
