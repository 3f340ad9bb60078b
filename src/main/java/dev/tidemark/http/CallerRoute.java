package dev.tidemark.http;

import dev.tidemark.access.Caller;
import dev.tidemark.http.exchange.Exchange;
import dev.tidemark.http.json.JsonOut;
import io.vertx.core.json.JsonObject;

/** {@code /v1/caller}: shows a client whose token it has. */
final class CallerRoute {
    private CallerRoute() {}

    static void handle(Exchange exchange) {
        Caller caller = exchange.caller();
        caller.requireKnown();
        JsonObject shown = new JsonObject()
                .put("name", caller.sender())
                .put("admin", caller.isAdmin())
                .put("read", caller.readRights());
        exchange.json(200, new JsonOut(128).value(shown));
    }
}
