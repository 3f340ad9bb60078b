package dev.tidemark.http.group;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import dev.tidemark.event.chunk.Chunk;
import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.Position;
import dev.tidemark.group.GroupInfo;
import dev.tidemark.group.Groups;
import dev.tidemark.group.PendingPage;
import dev.tidemark.group.Taken;
import dev.tidemark.group.Tally;
import dev.tidemark.http.json.EventIterator;
import dev.tidemark.http.json.JsonOut;
import java.util.List;

/** Writes the responses about groups. */
public final class GroupJson {
    /** Room for the field {@code deliveries} and a comma. */
    private static final int DELIVERIES_BYTES = 24;

    private GroupJson() {}

    static JsonOut list(List<GroupInfo> groups) {
        return openList(groups).ascii("}");
    }

    /** Writes a list of groups without its closing brace. */
    static JsonOut openList(List<GroupInfo> groups) {
        JsonOut json = new JsonOut(64 + 512 * groups.size()).ascii("{\"groups\":[");
        for (int i = 0; i < groups.size(); i++) {
            summary(groups.get(i), json.ascii(i == 0 ? "{" : ",{")).ascii("}");
        }
        return json.ascii("]");
    }

    static JsonOut group(GroupInfo group) {
        List<GroupInfo.Consumer> consumers = group.consumers();
        JsonOut json = summary(group, new JsonOut(768 + 96 * consumers.size()).ascii("{"));
        json.ascii(",\"consumers\":[");
        for (int i = 0; i < consumers.size(); i++) {
            GroupInfo.Consumer consumer = consumers.get(i);
            json.ascii(i == 0 ? "{" : ",{").ascii("\"name\":").string(consumer.name());
            json.ascii(",\"pending\":").number(consumer.pending());
            json.ascii(",\"idle_ms\":").number(consumer.idleMs()).ascii("}");
        }
        return json.ascii("]}");
    }

    /** Writes the fields that have a group's name and settings, without braces. */
    @CanIgnoreReturnValue
    public static JsonOut identity(GroupInfo group, JsonOut json) {
        json.ascii("\"stream\":").string(group.id().stream().value());
        json.ascii(",\"group\":").string(group.id().name());
        json.ascii(",\"generation\":\"" + group.generation());
        return json.ascii("\",\"settings\":").value(group.settings().written());
    }

    private static JsonOut summary(GroupInfo group, JsonOut json) {
        identity(group, json).ascii(",\"position\":").id(group.generation(), group.position());
        json.ascii(",\"first_pending\":").id(group.generation(), group.firstPending());
        json.ascii(",\"behind\":" + group.behind() + ",\"behind_ms\":" + group.behindMs());
        counts(group, json).ascii(",\"consumer_count\":").number(group.consumerCount());
        json.ascii(",\"oldest_pending_ms\":" + group.oldestPendingMs());
        if (group.waiting() != null) {
            json.ascii(",\"waiting\":").number(group.waitingCount());
        }
        GroupInfo.Scheduled scheduled = group.scheduled();
        json.ascii(",\"scheduled\":").number(group.scheduledCount());
        json.ascii(",\"next_due_in_ms\":" + (scheduled == null ? null : scheduled.nextDueInMs()));
        return group.trouble().isEmpty() ? json : json.ascii(",\"trouble\":").string(group.trouble());
    }

    private static JsonOut counts(GroupInfo group, JsonOut json) {
        Tally tally = group.tally();
        json.ascii(",\"passed\":").number(tally.passed());
        json.ascii(",\"acknowledged\":").number(tally.acknowledged());
        json.ascii(",\"pending\":").number(group.pending());
        json.ascii(",\"dead\":").number(group.dead());
        json.ascii(",\"filtered\":").number(tally.filtered());
        return json.ascii(",\"missed\":").number(tally.missed());
    }

    /** Writes the groups of an audit as a further field. */
    public static void audit(List<GroupInfo> groups, JsonOut json) {
        json.ascii(",\"groups\":[");
        for (int i = 0; i < groups.size(); i++) {
            GroupInfo group = groups.get(i);
            json.ascii(i == 0 ? "{" : ",{")
                    .ascii("\"group\":")
                    .string(group.id().name());
            counts(group, json)
                    .ascii(",\"mismatches\":")
                    .number(group.mismatches())
                    .ascii("}");
        }
        json.ascii("]");
    }

    /** Approximate size of the events of a take. */
    public static int bytes(Taken taken) {
        return Math.toIntExact(Slice.jsonBytes(taken.events())
                + (long) DELIVERIES_BYTES * taken.deliveries().size());
    }

    public static JsonOut taken(Taken taken) {
        JsonOut json = new JsonOut(bytes(taken) + 256).ascii("{\"events\":[");
        int i = 0;
        for (EventIterator run = new EventIterator(taken.events(), false); !run.atEnd(); run.advance()) {
            event(run, taken.deliveries().get(i), json.ascii(i == 0 ? "{" : ",{"));
            i++;
        }
        json.ascii("]").gaps(taken.generation(), taken.gaps()).finished(taken.finished());
        return json.ascii(taken.more() ? ",\"more\":true}" : "}");
    }

    /** Writes an event without its opening brace. The delivery count goes after the cursor, because the payload must stay last. */
    public static void event(EventIterator at, int deliveries, JsonOut json) {
        Chunk chunk = at.chunk();
        int i = at.index();
        int start = chunk.jsonStart(i);
        int behindCursor = chunk.cursorAt(i) + chunk.cursorLength(i) + 1;
        json.raw(chunk.slab(), start + 1, behindCursor - start - 1);
        json.ascii(",\"deliveries\":").number(deliveries);
        json.raw(chunk.slab(), behindCursor, start + chunk.jsonLength(i) - behindCursor);
    }

    /** @param start the beginning of the object, up to its next field */
    public static JsonOut settled(String start, Groups.Settled settled, GroupRequest request) {
        JsonOut json = new JsonOut(128).ascii(start).ascii("\"count\":").number(settled.count());
        if (settled.dead() > 0) {
            json.ascii(",\"dead\":").number(settled.dead());
        }
        return json.ascii(",\"ignored\":")
                .value(request.asWritten(settled.ignored()))
                .ascii("}");
    }

    static JsonOut pending(PendingPage page) {
        JsonOut json = new JsonOut(64 + 192 * page.events().size()).ascii("{\"events\":[");
        String separator = "{";
        Position last = Position.ZERO;
        for (PendingPage.Event event : page.events()) {
            json.ascii(separator).ascii("\"id\":").id(page.generation(), event.id());
            json.ascii(",\"state\":").string(event.state().text());
            json.ascii(",\"consumer\":").string(event.consumer());
            json.ascii(",\"deliveries\":").number(event.deliveries());
            json.ascii(",\"given\":").number(event.givenMs());
            json.ascii(",\"idle_ms\":").number(event.idleMs());
            json.ascii(",\"due_in_ms\":" + (event.dueInMs() < 0 ? "null" : Long.toString(event.dueInMs())));
            if (!event.reason().isEmpty()) {
                json.ascii(",\"reason\":").string(event.reason());
            }
            if (!event.failure().isEmpty()) {
                json.ascii(",\"last_failure\":").string(event.failure());
            }
            String key = event.key();
            if (key != null) {
                json.ascii(",\"key\":").string(key);
            }
            json.ascii("}");
            separator = ",{";
            last = event.id();
        }
        json.ascii("],\"next\":").id(page.generation(), page.more() ? last : Position.ZERO);
        return json.ascii("}");
    }
}
