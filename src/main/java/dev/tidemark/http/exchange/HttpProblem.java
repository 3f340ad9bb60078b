package dev.tidemark.http.exchange;

/** Refusals at the level of HTTP itself, which have no {@link dev.tidemark.event.id.Problem}. */
public enum HttpProblem {
    MALFORMED(400, "malformed_request", "Malformed request"),
    REQUEST_TIMEOUT(408, "request_timeout", "Request took too long"),
    URL_TOO_LONG(414, "url_too_long", "Request line too long"),
    EXPECTATION_FAILED(417, "expectation_failed", "Expectation can't be met"),
    UPGRADE_REQUIRED(426, "upgrade_required", "WebSocket upgrade required"),
    HEADERS_TOO_LARGE(431, "headers_too_large", "Header fields too large"),
    TRANSFER_CODING(501, "transfer_coding", "Transfer coding not supported"),
    HTTP_VERSION(501, "http_version", "HTTP version not supported");

    final int status;
    /** Last part of the problem's {@code type}. */
    final String code;

    final String title;

    HttpProblem(int status, String code, String title) {
        this.status = status;
        this.code = code;
        this.title = title;
    }
}
