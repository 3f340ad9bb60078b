http:
  allowed_origins: ["http://127.0.0.1:8000"]
streams:
  rules:
    - { prefix: "devices/", event_max_age: 30d }
    - { prefix: "alerts", event_max_age: 30d }
