package dev.tidemark.cli;

import dev.tidemark.cli.terminal.CommandFailure;
import dev.tidemark.cli.terminal.ServerOptions;
import dev.tidemark.cli.terminal.Terminal;
import dev.tidemark.client.wire.JsonFields;
import dev.tidemark.event.id.Problem;
import java.util.Locale;
import java.util.Map;

/** {@code groups list} without a stream. Prints page by page, and wakes no stream. */
final class AllGroups {
    private AllGroups() {}

    /**
     * @param wide true for further columns. Scripts rely on the narrow form
     * @throws CommandFailure after the last page, if groups are missing
     */
    static void print(ServerOptions server, Terminal terminal, boolean wide) {
        boolean whole = true;
        String after = null;
        do {
            Map<String, String> query = after == null ? Map.of() : Map.of("after", after);
            JsonFields page = server.ask(client -> JsonFields.of(StreamsCommand.call(client, "GET", query, "groups")));
            if (after == null) {
                terminal.print(line(
                        "STREAM",
                        "GROUP",
                        "CONSUMERS",
                        "BEHIND",
                        "PENDING",
                        "DEAD",
                        "MISSED",
                        wide ? more("LAG", "OLDEST_PENDING", "WAITING", "ORDER_KEY") : ""));
            }
            page.objects("groups").forEach(group -> terminal.print(row(group, wide)));
            terminal.flush();
            for (JsonFields stream : page.objects("unavailable")) {
                terminal.note(stream.text("stream", "") + ": " + stream.text("detail", ""));
                whole = false;
            }
            whole &= !page.has("missing_shards");
            after = page.text("next");
        } while (after != null);
        if (!whole) {
            throw CommandFailure.refused("the list isn't complete, because some streams can't be read now; try again");
        }
    }

    private static String row(JsonFields group, boolean wide) {
        long behind = group.number("behind", -1);
        return line(
                Problem.visible(group.text("stream", "")),
                Problem.visible(group.text("group", "")),
                group.number("consumer_count", 0),
                behind < 0 ? "-" : Long.toString(behind),
                group.number("pending", 0),
                group.number("dead", 0),
                group.number("missed", 0),
                (wide ? more(group) : "") + Problem.visible(group.text("trouble", "")));
    }

    private static String more(JsonFields group) {
        return more(
                StreamList.age(group.number("behind_ms", -1)),
                StreamList.age(group.number("pending", 0) == 0 ? -1 : group.number("oldest_pending_ms", -1)),
                Long.toString(group.number("waiting", 0)),
                Problem.visible(StreamsCommand.part(group, "settings").text("order_key", "-")));
    }

    private static String more(String lag, String oldest, String waiting, String key) {
        return String.format(Locale.ROOT, "%6s  %14s  %7s  %-9s  ", lag, oldest, waiting, key);
    }

    private static String line(Object... columns) {
        return String.format(Locale.ROOT, "%-24s  %-16s  %9s  %10s  %8s  %8s  %8s  %s", columns)
                        .stripTrailing() + "\n";
    }
}
