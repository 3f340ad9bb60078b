package dev.tidemark.livelog.source;

import dev.tidemark.livelog.LiveLogException;
import dev.tidemark.livelog.SourceLink;
import dev.tidemark.livelog.redis.RedisAddress;
import dev.tidemark.livelog.redis.RedisLink;
import dev.tidemark.livelog.redis.RedisSettings;
import dev.tidemark.livelog.source.AccessRights.Use;
import dev.tidemark.runtime.Clock;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.redis.client.Command;
import io.vertx.redis.client.Request;
import io.vertx.redis.client.Response;
import io.vertx.redis.client.ResponseType;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Connects to one Redis of other programs. Each connection asks to be notified of changes ({@code CLIENT TRACKING}). Redis may refuse that, or may not speak
 * RESP3, the only protocol with push messages. The connection then works without notifications, and reports the reason.
 */
public final class RedisSources implements SourceLink.Connector {
    private static final int CONNECT_MS = 3_000;
    /** Longest silence of Redis while a response is due. An unused connection is pinged about as often. */
    private static final int SILENCE_MS = 5_000;

    private final Vertx vertx;
    private final RedisSettings settings;
    private final Clock clock;

    public RedisSources(Vertx vertx, RedisAddress address, Clock clock) {
        this.vertx = vertx;
        this.settings = RedisSettings.of(address).withTimeouts(CONNECT_MS, SILENCE_MS, SILENCE_MS);
        this.clock = clock;
    }

    /**
     * {@inheritDoc}
     *
     * <p>On one connection, Redis reports changes either of all keys with some prefixes or of the keys that were read, so the latter have a connection of their
     * own. If one of the two breaks, both are closed.
     */
    @Override
    public Future<SourceLink> connect(SourceLink.Listener listener, List<String> prefixes) {
        Connections both = new Connections(listener);
        return connect(both, List.of())
                .compose(read -> prefixes.isEmpty()
                        ? Future.succeededFuture(new RedisSource(read, read, prefixes))
                        : connect(both, prefixes).map(reported -> new RedisSource(read, reported, prefixes)))
                .<SourceLink>compose(source -> both.closed
                        ? Future.failedFuture("the connection to Redis at " + settings.address() + " broke")
                        : Future.succeededFuture(source))
                .onFailure(error -> both.close());
    }

    private Future<RedisSource.Connection> connect(Connections both, List<String> prefixes) {
        String user = settings.address().user() == null
                ? "default"
                : settings.address().user();
        return RedisLink.connect(vertx, settings, SILENCE_MS, clock, () -> both.broke(settings.address()), both::onPush)
                .recover(error -> Future.failedFuture(new AccessRights(user, "").explained(error, "KEY", Use.READ)))
                .onSuccess(both.links::add)
                .compose(link -> greet(link).compose(hello -> {
                    AccessRights rights = new AccessRights(user, version(hello));
                    return track(link, prefixes, hello, rights)
                            .compose(untracked -> warnings(link)
                                    .map(warnings -> new RedisSource.Connection(link, rights, untracked, warnings)));
                }));
    }

    /** The connections of one listener, which is notified only once when they close. */
    private static final class Connections {
        private final SourceLink.Listener listener;
        private final List<RedisLink> links = new ArrayList<>();
        private boolean closed;

        Connections(SourceLink.Listener listener) {
            this.listener = listener;
        }

        void broke(RedisAddress address) {
            if (!closed) {
                close();
                listener.closed("the connection to Redis at " + address + " broke");
            }
        }

        void close() {
            closed = true;
            links.forEach(RedisLink::close);
        }

        /** Handles an {@code invalidate} push message. Null instead of its keys stands for all keys. */
        void onPush(@Nullable Response push) {
            if (push == null
                    || push.type() != ResponseType.PUSH
                    || push.size() < 2
                    || !"invalidate".equals(String.valueOf(push.get(0)))) {
                return;
            }
            Response keys = push.get(1);
            if (keys == null) {
                listener.allChanged();
                return;
            }
            for (int i = 0; i < keys.size(); i++) {
                listener.changed(keys.get(i).toString());
            }
        }
    }

    private static Future<@Nullable Response> greet(RedisLink link) {
        return link.send(Request.cmd(Command.HELLO))
                .recover(error -> isResponse(error) ? Future.succeededFuture() : Future.failedFuture(error));
    }

    private static Future<List<String>> warnings(RedisLink link) {
        return SourceFacts.warnings(link)
                .recover(error -> isResponse(error) ? Future.succeededFuture(List.of()) : Future.failedFuture(error));
    }

    private static String version(@Nullable Response hello) {
        return hello == null || !hello.containsKey("version") ? "" : String.valueOf(hello.get("version"));
    }

    private static boolean isResponse(Throwable error) {
        return error instanceof LiveLogException failure && failure.kind().isResponse();
    }

    /** Asks Redis to report changes. Returns the reason why that isn't possible; empty on success. */
    private static Future<String> track(
            RedisLink link, List<String> prefixes, @Nullable Response hello, AccessRights rights) {
        if (hello == null || !hello.containsKey("proto") || !"3".equals(String.valueOf(hello.get("proto")))) {
            return Future.succeededFuture("this Redis, or a proxy in front of it, doesn't speak RESP3");
        }
        Request request = Request.cmd(Command.CLIENT).arg("TRACKING").arg("ON");
        if (!prefixes.isEmpty()) {
            request.arg("BCAST");
            prefixes.forEach(prefix -> request.arg("PREFIX").arg(prefix));
        }
        return link.send(request)
                .map("")
                .recover(error -> isResponse(error)
                        ? Future.succeededFuture("Redis refuses CLIENT TRACKING: "
                                + rights.explained(error, "KEY", Use.READ).getMessage())
                        : Future.failedFuture(error));
    }
}
