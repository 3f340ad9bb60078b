package dev.tidemark.spread;

import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.event.settings.Membership;
import dev.tidemark.event.settings.Setting;
import dev.tidemark.remote.Shards;
import dev.tidemark.stream.LiveStream;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The facts about a spread stream that never change. Member i lies i shards after the head.
 *
 * @param windowed true if the stream has an acceptance window
 * @param collects true for a collection
 */
public record Spread(StreamId id, int members, boolean windowed, boolean collects) {
    private static final Pattern TEXT = Pattern.compile("(\\w{11}) (\\d{1,2})( windowed)?( collects)?");

    public Spread(StreamId id, int members, boolean windowed) {
        this(id, members, windowed, false);
    }

    /** The stream that a member belongs to. */
    public static Spread of(LiveStream member) {
        return new Spread(
                member.id(),
                member.settings().spread(),
                member.settings().acceptanceWindowMs() > 0,
                member.settings().isCollection());
    }

    /** The stream that a record belongs to; null unless it is a member of a live one. */
    static @Nullable Spread of(StreamRecord record) {
        Membership member = record.membership();
        boolean windowed = record.settings().get(Setting.ACCEPTANCE_WINDOW) instanceof Long ms && ms > 0;
        return member == null || !member.isLive()
                ? null
                : new Spread(
                        record.id(),
                        record.fixed().spread(),
                        windowed,
                        record.fixed().isCollection());
    }

    /** The shard of a member. This rule is part of the stored data. */
    public static int shardOf(StreamName name, int member, int shards) {
        return (Shards.home(name, shards) + member) % shards;
    }

    /** The refusal of a request for a member of a whole stream. */
    public static Problem notSpreadProblem(StreamName name) {
        return Problem.badParameter("member", "stream '" + name + "' isn't spread, and so has no members");
    }

    public StreamName name() {
        return id.name();
    }

    public Generation generation() {
        return id.generation();
    }

    /** Encodes the generation, the number of members and both flags, for another node. */
    public String text() {
        return generation() + " " + members + (windowed ? " windowed" : "") + (collects ? " collects" : "");
    }

    /** Reads {@link #text}; null if the text is something else. */
    public static @Nullable Spread parseOrNull(StreamName name, String text) {
        Matcher parts = TEXT.matcher(text);
        Generation generation = parts.matches() ? Generation.parseOrNull(parts.group(1)) : null;
        int members = generation == null ? 0 : Integer.parseInt(parts.group(2));
        return generation == null || members < 2 || members > Setting.STRIPES_MAX
                ? null
                : new Spread(new StreamId(name, generation), members, parts.group(3) != null, parts.group(4) != null);
    }

    /** The stream that a {@link ShardReads#refusalAsWhole} describes; null for other failures. */
    static @Nullable Spread fromRefusal(StreamName name, Throwable failure) {
        Map<String, Object> reported = failure instanceof Problem problem ? problem.fields() : Map.of();
        return reported.get("spread") instanceof Number members
                ? parseOrNull(
                        name,
                        reported.get("generation") + " " + members
                                + ("true".equals(reported.get("windowed")) ? " windowed" : "")
                                + ("true".equals(reported.get("collects")) ? " collects" : ""))
                : null;
    }
}
