package dev.tidemark.loadtest.compare.groups;

import dev.tidemark.loadtest.Events;
import dev.tidemark.loadtest.Http;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/** A group of Tidemark, used over HTTP. */
public record HttpGroup(int port, String stream, String name) {
    private static final String EVENT = "{\"id\":\"EVT";
    private static final int ID_AT = "{\"id\":".length();

    private byte[] request(String method, String below, String body) {
        String path = "/v1/streams/" + stream + "/groups/" + name + below;
        return Http.request(method, path, "application/json", Events.bytes(body));
    }

    /** Makes the group, at the stream's earliest event. */
    public void create() throws IOException {
        create("");
    }

    /** @param settings further ones, each after a comma */
    public void create(String settings) throws IOException {
        try (Http http = new Http(port)) {
            Http.Answer unused = http.expect(201, request("PUT", "", "{\"max_pending\":100000" + settings + "}"));
        }
    }

    public void delete() throws IOException {
        try (Http http = new Http(port)) {
            Http.Answer unused = http.expect(204, request("DELETE", "", ""));
        }
    }

    /** Fails unless the server has counted so many acknowledgements. */
    public void check(long acknowledged) throws IOException {
        try (Http http = new Http(port)) {
            String shown = http.expect(200, request("GET", "", "")).text();
            if (!shown.contains("\"acknowledged\":" + acknowledged + ",")) {
                throw new IOException(acknowledged + " events were acknowledged, but the group says " + shown);
            }
        }
    }

    /** Gives the ids of the events, each in its quotes. */
    public List<String> take(Http http, String consumer, int max, List<String> ack) throws IOException {
        return take(http, consumer, max, ack, "");
    }

    /** @param more further fields of the request, each after a comma */
    public List<String> take(Http http, String consumer, int max, List<String> ack, String more) throws IOException {
        String body = "{\"consumer\":\"" + consumer + "\",\"max\":" + max + ",\"ack\":" + ack + more + "}";
        String text = http.expect(200, request("POST", "/take", body)).text();
        List<String> ids = new ArrayList<>();
        for (int at = text.indexOf(EVENT); at >= 0; at = text.indexOf(EVENT, at + 1)) {
            ids.add(text.substring(at + ID_AT, text.indexOf('"', at + EVENT.length()) + 1));
        }
        return ids;
    }

    public void ack(Http http, List<String> ids) throws IOException {
        if (!ids.isEmpty()) {
            Http.Answer unused = http.expect(200, request("POST", "/ack", "{\"ids\":" + ids + "}"));
        }
    }

    /** @param joined true if each take acknowledges the batch before, in place of a request for that */
    public Consumer.Group consumers(int batch, boolean joined) {
        return consumer -> new Consumer() {
            private final Http http = new Http(port);
            private List<String> owed = List.of();

            @Override
            public int next() throws IOException {
                List<String> ids = take(http, consumer, batch, owed);
                if (joined) {
                    owed = ids;
                } else {
                    ack(http, ids);
                }
                return ids.size();
            }

            @Override
            public void finish() throws IOException {
                try (http) {
                    ack(http, owed);
                }
            }
        };
    }
}
