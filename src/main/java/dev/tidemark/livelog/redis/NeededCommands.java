package dev.tidemark.livelog.redis;

import dev.tidemark.livelog.LiveLogException;
import io.vertx.core.Future;
import io.vertx.redis.client.Command;
import io.vertx.redis.client.Request;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tries each command that the live log needs, those in its scripts included. Some are needed only after a failure, and an operator should
 * hear of a missing right before that. The trials name a key that doesn't exist, and have arguments with which they write nothing.
 */
final class NeededCommands {
    private static final Logger LOG = LoggerFactory.getLogger(NeededCommands.class);
    private static final List<String> TRIALS = List.of(
            "del KEY",
            "eval return 0",
            "evalsha 0 0",
            "exists KEY",
            "get KEY",
            "hdel KEY f",
            "hget KEY f",
            "hgetall KEY",
            "hset KEY f v odd",
            "rename KEY KEY",
            "script load return",
            "set KEY v xx",
            "time",
            "type KEY",
            "unlink KEY",
            "xadd KEY nomkstream * f v",
            "xdel KEY 1-1",
            "xgroup create KEY g $",
            "xinfo groups KEY",
            "xinfo stream KEY",
            "xlen KEY",
            "xrange KEY - +",
            "xrevrange KEY + -",
            "xsetid KEY 1-1",
            "xtrim KEY minid 0");

    private NeededCommands() {}

    /**
     * Sends all trials at once. Never fails.
     *
     * @param waits true if appends wait for replicas
     * @return a sentence that names all missing commands; empty if none is missing
     */
    private static Future<String> missing(RedisLink link, boolean waits) {
        String key = link.keys().prefix() + ":{trial}:live";
        List<Future<String>> responses = new ArrayList<>();
        for (String trial : Stream.concat(TRIALS.stream(), waits ? Stream.of("wait 0 1") : Stream.empty())
                .toList()) {
            String[] words = trial.split(" ", -1);
            Request request = Request.cmd(Command.create(words[0]));
            Stream.of(words).skip(1).forEach(word -> request.arg(word.equals("KEY") ? key : word));
            responses.add(link.send(request)
                    .map("")
                    .otherwise(failure -> RedisErrors.isUnavailable(failure) ? words[0] : ""));
        }
        return Future.all(responses)
                .map(all -> responses.stream()
                        .map(Future::result)
                        .filter(name -> !name.isEmpty())
                        .distinct()
                        .toList())
                .map(names -> names.isEmpty() ? "" : sentence(names, link));
    }

    /** The facts with a warning of missing commands, if there are any. The server starts all the same, and serves what it can. */
    static Future<RedisFacts> warn(RedisFacts facts, RedisLink link, boolean waits) {
        return missing(link, waits).map(sentence -> {
            if (sentence.isEmpty()) {
                return facts;
            }
            LOG.error("{}", sentence);
            return facts.with(sentence);
        });
    }

    /** Fails with {@code failure}. If Redis has refused a command, the message also names all missing commands. */
    static <T> Future<T> explain(Throwable failure, RedisLink link, boolean waits) {
        if (!(failure instanceof LiveLogException refused) || !RedisErrors.isUnavailable(refused)) {
            return Future.failedFuture(failure);
        }
        return missing(link, waits)
                .compose(sentence -> Future.failedFuture(
                        sentence.isEmpty()
                                ? refused
                                : new LiveLogException(refused.kind(), refused.getMessage() + "; " + sentence)));
    }

    private static String sentence(List<String> names, RedisLink link) {
        return "at the start, Redis lacked or forbade commands that Tidemark needs: "
                + String.join(", ", names).toUpperCase(Locale.ROOT)
                + "; streams fail without them, at the latest after a broken connection; an ACL needs ~"
                + link.keys().prefix()
                + ":* +" + String.join(" +", names);
    }
}
