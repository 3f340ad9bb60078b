package dev.tidemark.resp.command.group;

import dev.tidemark.access.Right;
import dev.tidemark.event.id.Position;
import dev.tidemark.group.Groups;
import dev.tidemark.group.Release;
import dev.tidemark.resp.command.Commands;
import dev.tidemark.resp.command.EntryId;
import dev.tidemark.resp.connection.Reply;
import dev.tidemark.resp.protocol.ErrorReply;
import dev.tidemark.resp.protocol.Request;
import io.vertx.core.Future;
import java.util.List;

/** {@code XNACK key group SILENT|FAIL|FATAL IDS n id … [RETRYCOUNT n] [FORCE]}: releases pending entries. */
public final class NackCommand {
    private static final int MODE = 3;

    private NackCommand() {}

    public static Future<Void> run(Reply reply, Groups groups) {
        NamedGroup group = NamedGroup.at(1, reply, groups, Right.CONSUME);
        return reply.with(
                group.orNoGroup(group.parseAndCall(id -> groups.release(id, parse(reply.request)))),
                released -> reply.out.number(released));
    }

    private static Release parse(Request request) {
        Release.Cause cause = switch (request.name(MODE)) {
            case "silent" -> Release.Cause.UNTRIED;
            case "fail" -> Release.Cause.FAILED;
            case "fatal" -> Release.Cause.HOPELESS;
            default -> throw ErrorReply.error("mode must be SILENT, FAIL, or FATAL");
        };
        List<Position> ids = List.of();
        Long deliveries = null;
        boolean forces = false;
        for (int i = MODE + 1; i < request.count(); i++) {
            boolean hasValue = i + 1 < request.count();
            if (hasValue && request.is(i, "ids")) {
                ids = ids(request, i + 1);
                i += 1 + ids.size();
            } else if (hasValue && request.is(i, "retrycount")) {
                i++;
                deliveries = request.number(i);
            } else if (request.is(i, "force")) {
                forces = true;
            } else {
                throw ErrorReply.error("Unrecognized XNACK option '" + Commands.cut(request.text(i)) + "'");
            }
        }
        if (deliveries != null && deliveries < 0) {
            throw ErrorReply.error("Invalid RETRYCOUNT value, must be >= 0");
        }
        if (ids.isEmpty()) {
            throw ErrorReply.error("syntax error, expected IDS keyword");
        }
        return new Release(ids, cause, deliveries, forces);
    }

    private static List<Position> ids(Request request, int countAt) {
        ErrorReply wrong = ErrorReply.error("numids must be a positive integer");
        long count = request.number(countAt, wrong);
        if (count < 1) {
            throw wrong;
        }
        if (count >= request.count() - countAt) {
            throw ErrorReply.error("number of IDs doesn't match numids");
        }
        return request.words().stream()
                .skip(countAt + 1L)
                .limit(count)
                .map(word -> EntryId.exact(word).position())
                .toList();
    }
}
