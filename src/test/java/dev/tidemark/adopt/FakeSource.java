package dev.tidemark.adopt;

import dev.tidemark.event.id.Position;
import dev.tidemark.livelog.LiveLogException;
import dev.tidemark.livelog.SourceEntry;
import dev.tidemark.livelog.SourceGroups;
import dev.tidemark.livelog.SourceKey;
import dev.tidemark.livelog.SourceLink;
import dev.tidemark.livelog.SourceTrim;
import dev.tidemark.runtime.EventLoop;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A Redis in memory that answers one turn of the loop later, and tells of a change once after each read. Messages of a connection arrive in
 * their order. While they are held, commands are executed all the same.
 */
final class FakeSource implements SourceLink.Connector {
    final Map<String, ModelKey> keys = new TreeMap<>();
    private final EventLoop loop;
    private @Nullable Link link;
    /** True if connections are refused. */
    boolean down;
    /** The reason why changes aren't told; empty if they are. */
    String untracked = "";

    /** An error for each further read; null for none. */
    @Nullable
    Throwable refusal;

    /** Told of each entry that our own trims remove. */
    Consumer<SourceEntry> onTrimmed = entry -> {};

    /** Told of each full poll. */
    Runnable onLook = () -> {};

    private boolean held;
    int reads;
    int unanswered;
    int unansweredMax;

    FakeSource(EventLoop loop) {
        this.loop = loop;
    }

    @Override
    public Future<SourceLink> connect(SourceLink.Listener listener, List<String> prefixes) {
        if (down) {
            return Future.failedFuture("Redis is down");
        }
        Link made = new Link(listener, prefixes);
        link = made;
        return Future.succeededFuture(made);
    }

    /** Tells that a key was changed. */
    void touch(String key) {
        Link open = link;
        if (open != null && untracked.isEmpty() && open.tells(key)) {
            loop.post(() -> open.send(() -> open.listener.changed(key)));
        }
    }

    void breakDown() {
        down = true;
        Link open = Objects.requireNonNull(link);
        link = null;
        open.deliver();
        loop.post(() -> open.listener.closed("Redis went away"));
    }

    boolean isConnected() {
        return link != null;
    }

    /** From now on messages are on their way, or arrive again. */
    void hold(boolean holds) {
        held = holds;
        Link open = link;
        if (!holds && open != null) {
            open.deliver();
        }
    }

    /** The process that was connected is dead. */
    void forgetLink() {
        link = null;
        held = false;
    }

    private final class Link implements SourceLink {
        private final Listener listener;
        private final List<String> prefixes;
        private final Set<String> read = new HashSet<>();
        private final Deque<Runnable> onTheirWay = new ArrayDeque<>();

        Link(Listener listener, List<String> prefixes) {
            this.listener = listener;
            this.prefixes = prefixes;
        }

        boolean tells(String key) {
            return prefixes.stream().anyMatch(key::startsWith) || read.remove(key);
        }

        private <T> Future<T> later(String key, Supplier<T> answer) {
            Promise<T> promise = Promise.promise();
            reads++;
            unanswered++;
            unansweredMax = Math.max(unansweredMax, unanswered);
            loop.post(() -> {
                Throwable error = refusal;
                if (link == this && error == null) {
                    read.add(key);
                    Future<T> executed = execute(answer);
                    send(() -> answered(promise, link == this ? executed : Future.failedFuture(broken())));
                } else {
                    answered(promise, Future.failedFuture(link == this && error != null ? error : broken()));
                }
            });
            return promise.future();
        }

        private static <T> Future<T> execute(Supplier<T> command) {
            try {
                return Future.succeededFuture(command.get());
            } catch (LiveLogException refused) {
                return Future.failedFuture(refused);
            }
        }

        private static LiveLogException broken() {
            return new LiveLogException(LiveLogException.Kind.UNKNOWN, "the connection broke");
        }

        private <T> void answered(Promise<T> promise, Future<T> answer) {
            unanswered--;
            answer.onComplete(promise);
        }

        void send(Runnable message) {
            onTheirWay.add(message);
            if (!held) {
                deliver();
            }
        }

        void deliver() {
            while (!onTheirWay.isEmpty()) {
                onTheirWay.remove().run();
            }
        }

        /** The key, which must be there for commands about consumer groups. */
        private ModelKey existing(String key) {
            ModelKey found = keys.get(key);
            if (found == null) {
                throw new LiveLogException(LiveLogException.Kind.KEY_MISSING, "there is no key " + key);
            }
            return found;
        }

        @Override
        public String untracked() {
            return untracked;
        }

        @Override
        public Future<SourceKey.Page> entries(String key, Position from, int count) {
            return later(key, () -> keys.getOrDefault(key, new ModelKey(true)).page(from, count));
        }

        @Override
        public Future<@Nullable SourceKey> readFull(String key, @Nullable Position anchor, int count) {
            return later(key, () -> {
                onLook.run();
                ModelKey found = keys.get(key);
                return found == null ? null : found.answer(anchor, count);
            });
        }

        @Override
        public Future<@Nullable SourceKey> readBrief(String key, Position anchor, int count) {
            return later(key, () -> {
                ModelKey found = keys.get(key);
                return found == null ? null : found.answer(anchor, count);
            });
        }

        @Override
        public Future<SourceGroups> groups(String key) {
            return Future.succeededFuture(new SourceGroups(0, List.of()));
        }

        @Override
        public Future<SourceTrim.Outcome> trim(String key, SourceTrim trim) {
            return later(key, () -> existing(key).trim(trim, onTrimmed));
        }

        @Override
        public Future<Void> removeGroup(String key, String group) {
            return later(key, () -> {
                existing(key).groups.remove(group);
                return null;
            });
        }

        @Override
        public Future<ScanPage> scan(String pattern, String cursor) {
            return Future.succeededFuture(new ScanPage(List.copyOf(keys.keySet()), "0"));
        }

        @Override
        public Future<Boolean> isStream(String key) {
            return Future.succeededFuture(keys.containsKey(key));
        }

        @Override
        public void close() {
            link = null;
        }
    }
}
