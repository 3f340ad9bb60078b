package dev.tidemark.resp.command;

import dev.tidemark.event.id.StreamName;
import dev.tidemark.runtime.EventLoop;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/** Wakes the reads of one event loop that wait for new events. All reads that wait for one stream share one registration with that stream. */
public final class TailWatch {
    /** Interval of polls for a stream that doesn't exist, or can't be followed. */
    static final long ABSENT_MS = 250;

    /** Time for which a stream stays followed after its last read. Clients usually read again at once, and in a cluster a new start costs calls. */
    private static final long LINGER_MS = 1_000;

    private final Keyspace keyspace;
    private final EventLoop loop;
    private final Map<StreamName, Watched> streams = new HashMap<>();

    /** @param loop the event loop that owns this */
    public TailWatch(Keyspace keyspace, EventLoop loop) {
        this.keyspace = keyspace;
        this.loop = loop;
    }

    /** The registration of one read. Registrations are compared by identity, because a read may name a stream twice. */
    private static final class Waiting {
        private final Runnable wake;

        Waiting(Runnable wake) {
            this.wake = wake;
        }
    }

    /** A stream with reads that wait. */
    private final class Watched {
        private final StreamName name;
        private final Set<Waiting> waiting = new LinkedHashSet<>();

        /** True if the reads are to be woken. Any thread. */
        private final AtomicBoolean due = new AtomicBoolean();

        /** Null while the stream isn't followed. */
        private @Nullable Runnable unfollow;

        private boolean lingers;

        Watched(StreamName name) {
            this.name = name;
            follow();
        }

        private void follow() {
            unfollow = keyspace.follow(name, this::advanced, () -> loop.post(this::ended));
        }

        private void advanced() {
            if (!due.getAndSet(true)) {
                loop.post(() -> {
                    due.set(false);
                    List.copyOf(waiting).forEach(one -> one.wake.run());
                });
            }
        }

        private void ended() {
            if (unfollow != null) {
                unfollow.run();
                unfollow = null;
                loop.schedule(ABSENT_MS, this::followAgain);
            }
        }

        private void followAgain() {
            if (equals(streams.get(name))) {
                follow();
                advanced();
            }
        }

        private void leave(Waiting one) {
            if (!waiting.remove(one) || !waiting.isEmpty()) {
                return;
            }
            if (unfollow == null) {
                end();
            } else if (!lingers) {
                lingers = true;
                loop.schedule(LINGER_MS, this::lingered);
            }
        }

        private void lingered() {
            lingers = false;
            if (waiting.isEmpty()) {
                end();
            }
        }

        private void end() {
            streams.remove(name, this);
            if (unfollow != null) {
                unfollow.run();
                unfollow = null;
            }
        }
    }

    /**
     * Calls {@code wake} whenever a stream of that name may have more events, also one that doesn't exist yet.
     *
     * @return an action that ends the calls
     */
    Runnable follow(StreamName name, Runnable wake) {
        Watched watched = streams.computeIfAbsent(name, Watched::new);
        Waiting own = new Waiting(wake);
        watched.waiting.add(own);
        return () -> watched.leave(own);
    }
}
