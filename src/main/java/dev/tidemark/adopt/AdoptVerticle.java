package dev.tidemark.adopt;

import dev.tidemark.livelog.SourceLink;
import dev.tidemark.runtime.Clock;
import dev.tidemark.runtime.EventLoop;
import dev.tidemark.stream.AdoptedWriter;
import dev.tidemark.stream.SafeMark;
import io.vertx.core.Future;
import io.vertx.core.VerticleBase;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Provides the event loop for the {@link Adopter} of a source, and for the {@link KeyFinder} if there are rules. */
public final class AdoptVerticle extends VerticleBase {
    private final Ports ports;
    private final String source;
    private final List<KeyPattern> rules;
    private final EventLoop.Current loops;
    private volatile @Nullable Adopter adopter;
    private volatile @Nullable KeyFinder finder;

    /**
     * The dependencies of an adopter.
     *
     * @param safe nothing above this mark is trimmed
     * @param ownPrefix beginning of Tidemark's own keys, which no rule matches
     * @param eventBytesMax greatest payload that the archive takes
     */
    public record Ports(
            SourceLink.Connector connector,
            AdoptedWriter adoptedWriter,
            History history,
            KeyFinder.Listener found,
            IgnoredKeys ignored,
            SafeMark safe,
            Clock clock,
            String ownPrefix,
            int eventBytesMax) {}

    /** @param source name of the source */
    public AdoptVerticle(String source, List<KeyPattern> rules, Ports ports, EventLoop.Current loops) {
        this.source = source;
        this.rules = List.copyOf(rules);
        this.ports = ports;
        this.loops = loops;
    }

    @Override
    public Future<?> start() {
        EventLoop loop = loops.loop();
        Adopter made = new Adopter(
                ports.connector,
                ports.adoptedWriter,
                ports.history,
                ports.safe,
                ports.clock,
                loop,
                ports.eventBytesMax);
        adopter = made;
        if (!rules.isEmpty()) {
            KeyFinder search = new KeyFinder(
                    source,
                    rules,
                    key -> made.has(key) || key.startsWith(ports.ownPrefix) || ports.ignored.has(source, key),
                    ports.found,
                    loop);
            finder = search;
            made.findKeys(search);
        }
        made.start();
        return Future.succeededFuture();
    }

    @Override
    public Future<?> stop() {
        return adopter().stop();
    }

    /** The adopter of the source; there is one from the start on. Any thread. */
    public Adopter adopter() {
        return Objects.requireNonNull(adopter, "the verticle isn't deployed");
    }

    /** Number of keys that match a rule and wait for their streams. Any thread. */
    public int waiting() {
        KeyFinder search = finder;
        return search == null ? 0 : search.waiting();
    }

    /** True if streams can't be made for some of the waiting keys now. Any thread. */
    public boolean isRefused() {
        KeyFinder search = finder;
        return search != null && search.isRefused();
    }

    /** Number of keys that match a rule but weren't adopted. Any thread. */
    public long skipped() {
        KeyFinder search = finder;
        return search == null ? 0 : search.skipped();
    }
}
