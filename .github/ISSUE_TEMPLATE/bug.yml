name: Bug report
description: Tidemark behaves differently from its manual. For a vulnerability, see the security policy instead.
body:
  - type: textarea
    attributes:
      label: Steps and result
      description: The commands or requests, the result, and the result that you expected. For a failed test, its name and seed.
    validations:
      required: true
  - type: input
    attributes:
      label: Versions
      description: The output of `tidemark --version`, and the versions of Java and Redis.
    validations:
      required: true
  - type: textarea
    attributes:
      label: Setup
      description: One server or a cluster, and the settings that you changed. Remove tokens and passwords.
  - type: textarea
    attributes:
      label: Log
      description: The server's log around the failure. If events are missing, also the response of `/v1/streams/NAME/audit`.
      render: text
