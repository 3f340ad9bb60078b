package dev.tidemark.resp.command.group;

import dev.tidemark.access.Right;
import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.Position;
import dev.tidemark.group.Claim;
import dev.tidemark.group.Claimed;
import dev.tidemark.group.GroupLimits;
import dev.tidemark.group.Groups;
import dev.tidemark.resp.command.Commands;
import dev.tidemark.resp.command.EntryId;
import dev.tidemark.resp.command.WritePorts;
import dev.tidemark.resp.connection.Reply;
import dev.tidemark.resp.protocol.ErrorReply;
import dev.tidemark.resp.protocol.Request;
import dev.tidemark.runtime.Clock;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** {@code XCLAIM} and {@code XAUTOCLAIM}: assign pending entries to a consumer. */
public final class ClaimCommands {
    private static final int CONSUMER = 3;
    private static final int IDLE = 4;
    private static final int FIRST_ID = 5;
    private static final int AUTO_COUNT = 100;
    /** Greatest COUNT that Redis accepts. */
    private static final long AUTO_COUNT_MAX = Long.MAX_VALUE / 16;

    private final Groups groups;
    private final long bytesMax;
    private final Clock clock;

    public ClaimCommands(WritePorts writing, Clock clock) {
        groups = writing.groups();
        bytesMax = writing.limits().pageBytesMax();
        this.clock = clock;
    }

    /** {@code XCLAIM key group consumer idle id … [IDLE ms] [TIME ms] [RETRYCOUNT n] [FORCE] [JUSTID] [LASTID id]}. */
    public Future<Void> claim(Reply answer) {
        NamedGroup group = NamedGroup.at(1, answer, groups, Right.CONSUME);
        Listed listed = new Listed(answer.request);
        return answer.then(
                group.orNoGroup(group.parseAndCall(id -> {
                    Claim claim = listed.parse();
                    if (claim.position() != null) {
                        // LASTID moves the group.
                        answer.client.must(Right.MANAGE, id.stream());
                    }
                    return groups.claim(id, claim);
                })),
                claimed ->
                        events(new LongReply(answer), claimed, listed.justIds).write());
    }

    /** The arguments of {@code XCLAIM}. */
    private final class Listed {
        private final Request request;

        private boolean forces;
        private boolean justIds;
        private @Nullable Long deliveries;
        private @Nullable Long givenMs;
        private @Nullable Position position;

        Listed(Request request) {
            this.request = request;
        }

        Claim parse() {
            long idleMsMin = idleMsMin(request, "XCLAIM");
            List<Position> ids = new ArrayList<>();
            for (int i = FIRST_ID; i < request.count(); i++) {
                try {
                    ids.add(EntryId.exact(request.word(i)).position());
                } catch (ErrorReply anOption) {
                    break;
                }
            }
            for (int i = FIRST_ID + ids.size(); i < request.count(); ) {
                i += option(i);
            }
            return new Claim(
                    forces ? Claim.Kind.FORCED : Claim.Kind.LISTED,
                    GroupCommands.consumer(request, CONSUMER),
                    ids,
                    Position.ZERO,
                    0,
                    bytesMax,
                    idleMsMin,
                    !justIds,
                    deliveries,
                    givenMs,
                    position);
        }

        /** Parses an option, and returns the number of its words. */
        private int option(int at) {
            String option = request.name(at);
            forces |= option.equals("force");
            justIds |= option.equals("justid");
            if (option.equals("force") || option.equals("justid")) {
                return 1;
            }
            switch (at + 1 < request.count() ? option : "") {
                case "idle" -> givenMs = notNegative(clock.wallMs() - number(at));
                case "time" -> givenMs = notNegative(number(at));
                case "retrycount" -> deliveries = notNegative(number(at));
                case "lastid" ->
                    position = EntryId.exact(EntryId.plausibleStart(request.word(at + 1), clock.wallMs()))
                            .position();
                default ->
                    throw ErrorReply.error("Unrecognized XCLAIM option '" + Commands.cut(request.text(at)) + "'");
            }
            return 2;
        }

        private long number(int option) {
            return request.number(
                    option + 1,
                    ErrorReply.error("Invalid " + request.text(option).toUpperCase(Locale.ROOT)
                            + " option argument for XCLAIM"));
        }

        /** Returns null for a negative number, which Redis treats as absent. */
        private static @Nullable Long notNegative(long number) {
            return number < 0 ? null : number;
        }
    }

    /** {@code XAUTOCLAIM key group consumer idle start [COUNT n] [JUSTID]}. */
    public Future<Void> claimAny(Reply answer) {
        Request request = answer.request;
        long idleMsMin = idleMsMin(request, "XAUTOCLAIM");
        Position from = EntryId.rangeStart(request.word(FIRST_ID)).position();
        long count = AUTO_COUNT;
        boolean counts = true;
        for (int i = FIRST_ID + 1; i < request.count(); i++) {
            if (request.is(i, "count") && i + 1 < request.count()) {
                i++;
                count = autoCount(request, i);
            } else if (request.is(i, "justid")) {
                counts = false;
            } else {
                throw ErrorReply.syntax();
            }
        }
        int max = (int) Math.min(count, GroupLimits.EVENTS_MAX);
        boolean justIds = !counts;
        NamedGroup group = NamedGroup.at(1, answer, groups, Right.CONSUME);
        Future<Claimed> claim = group.parseAndCall(id -> {
            String consumer = GroupCommands.consumer(request, CONSUMER);
            return groups.claim(
                    id,
                    new Claim(
                            Claim.Kind.ANY,
                            consumer,
                            List.of(),
                            from,
                            max,
                            bytesMax,
                            idleMsMin,
                            !justIds,
                            /* deliveries= */ null,
                            /* givenMs= */ null,
                            /* position= */ null));
        });
        return answer.then(group.orNoGroup(claim), claimed -> {
            LongReply reply = new LongReply(answer).add(out -> out.array(3).id(claimed.next()));
            return events(reply, claimed, justIds)
                    .array(claimed.gone(), (id, out) -> out.id(id))
                    .write();
        });
    }

    private static long autoCount(Request request, int word) {
        ErrorReply wrong = ErrorReply.error("COUNT must be > 0");
        long count = request.number(word, wrong);
        if (count < 1 || count > AUTO_COUNT_MAX) {
            throw wrong;
        }
        return count;
    }

    private static long idleMsMin(Request request, String command) {
        return Math.max(0, request.number(IDLE, ErrorReply.error("Invalid min-idle-time argument for " + command)));
    }

    private static LongReply events(LongReply reply, Claimed claimed, boolean justIds) {
        List<Slice> events = claimed.events();
        return justIds
                ? reply.array(events.stream().map(Slice::first).toList(), (id, out) -> out.id(id))
                : reply.add(out -> out.array(events.size())).entries(events);
    }
}
