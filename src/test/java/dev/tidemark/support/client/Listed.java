package dev.tidemark.support.client;

import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Stream;

/** Reads all pages of a list of streams or groups. */
public final class Listed {
    private Listed() {}

    /** The folders, and the stream of each other entry. */
    public static List<String> names(Function<String, Api.Answer> get, String pathWithQuery) {
        return names(after -> GroupCaller.expect(200, get.apply(pathWithQuery + after)));
    }

    /** @param pages gives the page for the end of a query */
    public static List<String> names(Function<String, JsonObject> pages) {
        List<String> names = new ArrayList<>();
        for (String next = ""; next != null; ) {
            JsonObject page =
                    pages.apply(next.isEmpty() ? "" : "&after=" + URLEncoder.encode(next, StandardCharsets.UTF_8));
            Stream.of("prefixes", "streams", "groups")
                    .flatMap(array -> page.getJsonArray(array, new JsonArray()).stream())
                    .map(entry -> entry instanceof JsonObject object ? object.getString("stream") : (String) entry)
                    .sorted()
                    .forEach(names::add);
            next = page.getString("next");
        }
        return names;
    }
}
