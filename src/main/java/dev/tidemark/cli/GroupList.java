package dev.tidemark.cli;

import dev.tidemark.client.Group;
import dev.tidemark.client.GroupInfo;
import dev.tidemark.client.GroupStatus;
import dev.tidemark.client.PendingEvent;
import dev.tidemark.event.id.Problem;
import java.util.List;
import java.util.Locale;

/** The tables of {@code groups}. Scripts rely on the narrow forms, so further columns are only in the wide ones. */
final class GroupList {
    private GroupList() {}

    static String groups(List<GroupStatus> groups, boolean wide) {
        int width = groups.stream()
                .mapToInt(group -> Problem.visible(group.info().name()).length())
                .reduce("GROUP".length(), Math::max);
        String form = "%-" + width + "s  %9s  %10s  %6s  %8s  %8s  %8s%s\n";
        StringBuilder table = new StringBuilder(String.format(
                Locale.ROOT,
                form,
                "GROUP",
                "CONSUMERS",
                "BEHIND",
                "LAG",
                "PENDING",
                "DEAD",
                "MISSED",
                wide ? more("OLDEST_PENDING", "WAITING", "ORDER_KEY") : ""));
        for (GroupStatus status : groups) {
            GroupInfo group = status.info();
            table.append(String.format(
                    Locale.ROOT,
                    form,
                    Problem.visible(group.name()),
                    group.consumerCount(),
                    group.behind().isPresent() ? Long.toString(group.behind().getAsLong()) : "-",
                    StreamList.age(group.behindMs().orElse(-1)),
                    group.pending(),
                    group.dead(),
                    group.missed(),
                    (wide ? more(status) : keyRemark(status))
                            + scheduleRemark(status)
                            + (group.trouble().isEmpty() ? "" : "  " + Problem.visible(group.trouble()))));
        }
        return table.toString();
    }

    private static String more(GroupStatus group) {
        return more(
                StreamList.age(
                        group.info().pending() == 0
                                ? -1
                                : group.oldestPendingMs().orElse(-1)),
                Long.toString(group.waiting()),
                group.info().orderKey().map(Problem::visible).orElse("-"));
    }

    private static String more(String oldest, String waiting, String key) {
        return String.format(Locale.ROOT, "  %14s  %7s  %s", oldest, waiting, key);
    }

    private static String keyRemark(GroupStatus group) {
        return group.info()
                .orderKey()
                .map(key -> "  order_key " + Problem.visible(key) + ", " + group.waiting() + " waiting")
                .orElse("");
    }

    private static String scheduleRemark(GroupStatus group) {
        return group.scheduled() == 0
                ? ""
                : "  " + group.scheduled() + " scheduled, next in "
                        + StreamList.age(group.nextDueInMs().orElse(0));
    }

    static String eventsHeading(boolean wide, boolean keyed) {
        return line(
                wide,
                "ID",
                "STATE",
                "DELIVERIES",
                "IDLE",
                "CONSUMER",
                "REASON",
                (keyed ? keyColumn("KEY") : "") + (wide ? "LAST_FAILURE" : ""));
    }

    static String event(PendingEvent listed, boolean wide, boolean keyed) {
        Group.Pending event = listed.info();
        return line(
                wide,
                event.id(),
                event.state(),
                Long.toString(event.deliveries()),
                StreamList.age(event.idleMs()),
                Problem.visible(event.consumer()),
                event.state().equals("scheduled")
                        ? "due in " + StreamList.age(listed.dueInMs().orElse(0))
                        : Problem.visible(event.reason()),
                (keyed ? keyColumn(listed.key().orElse("-")) : "")
                        + (wide ? Problem.visible(listed.lastFailure()) : ""));
    }

    private static String keyColumn(String key) {
        return String.format(Locale.ROOT, "%-20s  ", Problem.visible(key));
    }

    private static String line(boolean wide, Object... columns) {
        // A long state takes its room from the next column.
        int width = 17 - Math.max(7, Math.min(16, columns[1].toString().length()));
        return String.format(
                                Locale.ROOT,
                                "%-16s  %-7s  %" + width + "s  %6s  %-" + (wide ? 23 : 19) + "s  %-14s  %s",
                                columns)
                        .stripTrailing()
                + "\n";
    }
}
