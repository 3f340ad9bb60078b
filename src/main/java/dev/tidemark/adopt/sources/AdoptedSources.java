package dev.tidemark.adopt.sources;

import dev.tidemark.adopt.AdoptVerticle;
import dev.tidemark.adopt.Adopter;
import dev.tidemark.adopt.AdoptionStatus;
import dev.tidemark.adopt.History;
import dev.tidemark.adopt.IgnoredKeys;
import dev.tidemark.adopt.KeyPattern;
import dev.tidemark.archive.ArchiveCount;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.event.settings.Adoption;
import dev.tidemark.event.settings.Setting;
import dev.tidemark.keeper.AdoptedStreams;
import dev.tidemark.keeper.AdoptionSources;
import dev.tidemark.keeper.StreamDirectory;
import dev.tidemark.livelog.redis.RedisAddress;
import dev.tidemark.livelog.source.RedisSources;
import dev.tidemark.read.Reads;
import dev.tidemark.runtime.CallerContext;
import dev.tidemark.runtime.Clock;
import dev.tidemark.runtime.VertxLoops;
import dev.tidemark.stream.LiveStream;
import dev.tidemark.stream.RenewalErrors;
import dev.tidemark.stream.SafeMark;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The Redis servers that streams are adopted from. Each has a verticle of its own, which runs from {@link #deploy} on. */
public final class AdoptedSources implements AdoptionSources {
    private static final Logger LOG = LoggerFactory.getLogger(AdoptedSources.class);
    /** Name of a source for which the user chose no name. */
    public static final String DEFAULT = "default";

    private static final String LEFT_KEYS = "left-keys";
    private static final String EXPIRE_AFTER = ";expire_after=";
    private static final long STOP_MS_MAX = 5_000;
    /** Longest time for which an expiry waits for its source. Requests for the stream wait with it. */
    private static final long POLL_MS_MAX = 2_000;

    /** Number of waiting keys from which health reports them. A few always wait for a moment. */
    private static final int WAITING_KEYS_MANY = 100;

    /**
     * The settings of adoption.
     *
     * @param sources by name; the first is that of rules that name none
     * @param rules as {@code adopt.rules} has them
     * @param ownPrefix the beginning of our own keys, which no rule adopts
     */
    public record Options(Map<String, RedisAddress> sources, List<String> rules, String ownPrefix, int eventBytesMax) {}

    /**
     * The parts of the shard that adoption works with.
     *
     * @param trimmable the mark above which nothing is trimmed
     * @param data the data directory
     */
    public record Ports(StreamDirectory streams, AdoptedStreams takeIn, Reads reads, SafeMark trimmable, Path data) {}

    private final Vertx vertx;
    private final Options options;
    private final Clock clock;
    private final Function<LiveStream, ArchiveCount> archived;
    private final Map<String, RedisAddress> addresses;
    private volatile @Nullable IgnoredKeys ignoredKeys;
    /** Filled before clients come in, and only read afterwards. */
    private final Map<String, AdoptVerticle> verticles = new LinkedHashMap<>();

    /** The last key of each source that matches a rule but wasn't adopted, and why. */
    private final Map<String, String> skipped = new ConcurrentHashMap<>();

    private volatile @Nullable AdoptionReport report;

    /** @param archived the ordinals that the archive of a stream accounts for */
    public AdoptedSources(Vertx vertx, Options options, Clock clock, Function<LiveStream, ArchiveCount> archived) {
        this.vertx = vertx;
        this.options = options;
        this.clock = clock;
        this.archived = archived;
        addresses = options.sources();
        for (String rule : options.rules()) {
            try {
                var unused = settings(rule);
            } catch (IllegalArgumentException e) {
                throw new IllegalStateException("adopt.rules: " + e.getMessage(), e);
            }
            if (!addresses.containsKey(source(rule))) {
                String known = addresses.isEmpty() ? "none" : String.join(", ", addresses.keySet());
                throw new IllegalStateException(
                        "adopt.rules: '" + rule + "' needs a source of adopt.sources; there is " + known);
            }
        }
    }

    /** Resumes the streams that are adopted already, and begins to search for keys that match a rule. */
    public Future<Void> deploy(Ports parts, Consumer<String> deployed) {
        report = new AdoptionReport(parts.reads(), clock);
        Path file = parts.data().resolve(LEFT_KEYS);
        return vertx.executeBlocking(() -> new IgnoredKeys(file), false).compose(ignored -> {
            ignoredKeys = ignored;
            return deploy(parts, ignored, deployed);
        });
    }

    private Future<Void> deploy(Ports parts, IgnoredKeys ignored, Consumer<String> deployed) {
        List<Future<String>> starting = new ArrayList<>();
        addresses.forEach((name, address) -> {
            AdoptVerticle verticle = new AdoptVerticle(
                    name,
                    rules(name),
                    new AdoptVerticle.Ports(
                            new RedisSources(vertx, address, clock),
                            parts.takeIn(),
                            history(parts.reads()),
                            (source, key) -> found(parts, source, key),
                            ignored,
                            parts.trimmable(),
                            clock,
                            options.ownPrefix(),
                            options.eventBytesMax()),
                    new VertxLoops(vertx));
            verticles.put(name, verticle);
            starting.add(vertx.deployVerticle(verticle, new DeploymentOptions()).onSuccess(deployed::accept));
        });
        return Future.all(starting).map(running -> {
            parts.streams().view().forEach(stream -> {
                Adoption adoption = stream.adoption();
                if (adoption != null) {
                    adopted(stream, adoption);
                }
            });
            return null;
        });
    }

    /** Ends all reading, and stores the state of each key. Must be called before the last fold, so that the archive and its copy have that state. */
    public Future<?> stop() {
        Future<?> stopped =
                Future.join(verticles.values().stream().map(AdoptVerticle::stop).toList());
        // The stop must not go on in the context of a verticle that it undeploys.
        Promise<Void> ended = CallerContext.of(vertx).promise();
        Future.any(stopped, vertx.timer(STOP_MS_MAX)).onComplete(any -> ended.complete());
        return ended.future();
    }

    private List<KeyPattern> rules(String source) {
        List<KeyPattern> patterns = new ArrayList<>();
        for (String rule : options.rules()) {
            if (source(rule).equals(source)) {
                patterns.add(pattern(rule));
            }
        }
        return patterns;
    }

    private static KeyPattern pattern(String rule) {
        int end = rule.lastIndexOf(EXPIRE_AFTER);
        return new KeyPattern(rule.substring(rule.indexOf("match=") + 6, end < 0 ? rule.length() : end));
    }

    /** @throws IllegalArgumentException if the rule's time is wrong */
    private static Map<Setting, Object> settings(String rule) {
        int at = rule.lastIndexOf(EXPIRE_AFTER);
        return at < 0
                ? Map.of()
                : Map.of(Setting.EXPIRE_AFTER, Setting.EXPIRE_AFTER.parse(rule.substring(at + EXPIRE_AFTER.length())));
    }

    /** The settings that the first matching rule assigns to a new stream. */
    private Map<Setting, Object> settings(String source, String key) {
        return options.rules().stream()
                .filter(rule -> source(rule).equals(source) && pattern(rule).matches(key))
                .findFirst()
                .map(AdoptedSources::settings)
                .orElse(Map.of());
    }

    /** The source that a rule names, or else the first one. */
    private String source(String rule) {
        int match = rule.indexOf("match=");
        return match > 0
                ? rule.substring("source=".length(), match - 1)
                : addresses.keySet().stream().findFirst().orElse(DEFAULT);
    }

    private static History history(Reads reads) {
        return (stream, id, payload) -> reads.event(stream.name(), id.entryId())
                .map(event -> Arrays.equals(event.payload(), payload))
                .recover(failure -> failure instanceof Problem problem
                                && (problem.kind() == Problem.Kind.NOT_FOUND || problem.kind() == Problem.Kind.EXPIRED)
                        ? Future.succeededFuture(false)
                        : Future.failedFuture(failure));
    }

    private Future<Boolean> found(Ports parts, String source, String key) {
        try {
            return parts.streams()
                    .adopt(StreamName.ofUser(key), new Adoption(source, key), settings(source, key))
                    .map(true)
                    .recover(failure -> failure instanceof Problem problem && problem.kind() == Problem.Kind.CONFLICT
                            ? Future.succeededFuture(skip(source, key, failure))
                            : Future.failedFuture(failure));
        } catch (Problem illegal) {
            return Future.succeededFuture(skip(source, key, illegal));
        }
    }

    private boolean skip(String source, String key, Throwable why) {
        String reported = "'" + Problem.quote(key) + "' (" + why.getMessage() + ")";
        LOG.warn("source {}: a key isn't adopted: {}", source, reported);
        skipped.put(source, reported);
        return false;
    }

    // ---- for health and metrics, any thread ----

    /** Sentences about the sources that are in use, for an operator. */
    public List<String> warnings() {
        List<String> warnings = new ArrayList<>();
        verticles.forEach((name, verticle) -> {
            if (!verticle.adopter().isUnused()) {
                verticle.adopter().warnings().forEach(warning -> warnings.add("source " + name + ": " + warning));
            }
            int waiting = verticle.waiting();
            if (waiting > 0 && (waiting >= WAITING_KEYS_MANY || verticle.isRefused())) {
                warnings.add("source " + name + ": keys that match a rule and wait for adoption: " + waiting);
            }
            long gone = verticle.adopter().goneKeys();
            if (gone > 0) {
                warnings.add("source " + name + ": keys that went away unread while they waited for adoption: " + gone);
            }
            String last = skipped.get(name);
            if (last != null) {
                warnings.add("source " + name + ": keys that match a rule but aren't adopted: " + verticle.skipped()
                        + ", the last one " + last);
            }
        });
        return warnings;
    }

    /** Adds up a metric over all sources. */
    public long sum(ToLongFunction<Adopter> metric) {
        return verticles.values().stream()
                .mapToLong(verticle -> metric.applyAsLong(verticle.adopter()))
                .sum();
    }

    /** The state of an adopted stream. */
    public AdoptionStatus state(LiveStream stream, Adoption adoption) {
        AdoptVerticle verticle = verticles.get(adoption.source());
        return verticle == null ? AdoptionStatus.NO_SOURCE : verticle.adopter().status(stream);
    }

    // ---- for the directory of streams, any thread ----

    @Override
    public List<String> names() {
        return List.copyOf(addresses.keySet());
    }

    private AdoptVerticle verticle(Adoption adoption) {
        AdoptVerticle verticle = verticles.get(adoption.source());
        if (verticle == null) {
            throw new Problem(
                    Problem.Kind.UNAVAILABLE,
                    "there is no source '" + adoption.source() + "' any more (adopt.sources of the configuration)");
        }
        return verticle;
    }

    @Override
    public boolean has(Adoption adoption) {
        AdoptVerticle verticle = verticles.get(adoption.source());
        return verticle != null && verticle.adopter().has(adoption.key());
    }

    @Override
    public void adopted(LiveStream stream, Adoption adoption) {
        setIgnored(adoption, false);
        if (verticles.containsKey(adoption.source())) {
            verticle(adoption).adopter().adopt(stream, adoption);
        } else {
            LOG.error("stream '{}' comes from source '{}', which isn't configured", stream.name(), adoption.source());
        }
    }

    @Override
    public Future<Void> stopAdopting(LiveStream stream) {
        Adoption adoption = Objects.requireNonNull(stream.adoption());
        // First of all, so that no rule finds the key again meanwhile.
        setIgnored(adoption, true);
        return expired(stream);
    }

    @Override
    public Key key(LiveStream stream) {
        AdoptionStatus status = state(stream, Objects.requireNonNull(stream.adoption()));
        if (status.isKeyGone()) {
            return Key.GONE;
        }
        return status.state() == AdoptionStatus.State.AWAY || status.behind() < 0 ? Key.UNKNOWN : Key.THERE;
    }

    @Override
    public Future<Boolean> isStillGone(LiveStream stream) {
        return key(stream) == Key.GONE
                ? CallerContext.of(vertx)
                        .here(poll(stream).map(polled -> key(stream) == Key.GONE))
                        .timeout(POLL_MS_MAX, TimeUnit.MILLISECONDS)
                        .otherwise(false)
                : Future.succeededFuture(false);
    }

    @Override
    public Future<Void> expired(LiveStream stream) {
        Adoption adoption = Objects.requireNonNull(stream.adoption());
        return verticles.containsKey(adoption.source())
                ? verticle(adoption).adopter().leave(stream)
                : Future.succeededFuture();
    }

    /** Records whether rules must ignore a key. */
    private void setIgnored(Adoption adoption, boolean left) {
        IgnoredKeys keys = ignoredKeys;
        if (keys != null && keys.set(adoption.source(), adoption.key(), left)) {
            vertx.executeBlocking(
                            () -> {
                                keys.store(adoption.source(), adoption.key());
                                return true;
                            },
                            false)
                    .onFailure(failure -> LOG.error(
                            "after a restart, rules may adopt {} again: {}", adoption.key(), failure.getMessage()));
        }
    }

    @Override
    public Future<Void> release(LiveStream stream, Adoption adoption, Position entry) {
        Adopter adopter = verticle(adoption).adopter();
        return adopter.release(stream, entry).compose(released -> {
            Position held = adopter.status(stream).tooLarge();
            return released
                    ? Future.succeededFuture()
                    : Future.failedFuture(Problem.notFound("entry " + entry + " isn't held; "
                            + (held.equals(Position.ZERO) ? "none is" : "the first one that is held is " + held)));
        });
    }

    /** Records that the archive of an adopted stream has everything up to {@code watermark}. */
    public void archived(LiveStream stream, Position watermark) {
        Adoption adoption = stream.adoption();
        if (adoption != null && verticles.containsKey(adoption.source())) {
            verticle(adoption).adopter().archived(stream, watermark);
        }
    }

    /** Number of entries that Redis has and that weren't read yet; see {@link AdoptionStatus#behind}. */
    public long behind(LiveStream stream) {
        Adoption adoption = stream.adoption();
        AdoptVerticle verticle = adoption == null ? null : verticles.get(adoption.source());
        return verticle == null ? 0 : verticle.adopter().status(stream).behind();
    }

    /** Polls the key of an adopted stream now. True once all entries of the key are read; false if the adoption hasn't begun yet, or has ended. */
    public Future<Boolean> poll(LiveStream stream) {
        Adoption adoption = stream.adoption();
        return adoption == null
                ? Future.succeededFuture(false)
                : verticle(adoption).adopter().poll(stream);
    }

    /** The address with the database, which is a part of the source. */
    private static String url(@Nullable RedisAddress address) {
        return address == null ? "" : address + (address.isUnix() || address.database() > 0 ? "" : "/0");
    }

    @Override
    public Map<String, Object> status(LiveStream stream, Adoption adoption) {
        AdoptionStatus status = state(stream, adoption);
        Map<String, Object> shown = AdoptionReport.of(adoption, url(addresses.get(adoption.source())), status);
        try {
            AdoptionReport.losses(stream, status, archived.apply(stream), shown);
        } catch (Problem noArchive) {
            throw RenewalErrors.retryOr(stream, noArchive);
        }
        return shown;
    }

    @Override
    public Future<Map<String, Object>> statusWithGroups(LiveStream stream, Adoption adoption) {
        AdoptVerticle verticle = verticles.get(adoption.source());
        AdoptionReport ask = report;
        Map<String, Object> known = status(stream, adoption);
        if (verticle == null || ask == null) {
            return Future.succeededFuture(known);
        }
        return verticle.adopter()
                .groups(stream)
                .compose(found -> ask.withGroups(stream, found, known))
                .otherwise(known);
    }
}
