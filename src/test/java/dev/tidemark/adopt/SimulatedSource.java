package dev.tidemark.adopt;

import dev.tidemark.event.FakeClock;
import dev.tidemark.event.id.Position;
import dev.tidemark.livelog.LiveLogException;
import dev.tidemark.livelog.SourceEntry;
import dev.tidemark.livelog.SourceLink;
import dev.tidemark.runtime.EventLoop;
import io.vertx.core.Future;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The programs that write a key, by a seed, and their Redis. Entries have unique names, which are their payloads.
 *
 * <p>Fault model:
 * <ul>
 *   <li>Producers trim, and delete single entries. In some histories they also delete the key, seldom or soon, and write it anew.
 *   <li>The connection breaks, with answers to executed commands on their way; Redis is away for a while, answers late, or with errors.
 *   <li>Redis doesn't tell of changes, or doesn't count entries.
 * </ul>
 */
public final class SimulatedSource {
    public static final String KEY = "orders";
    private static final KeyPattern RULE = new KeyPattern("ord*");
    private static final List<LiveLogException.Kind> REFUSALS =
            List.of(LiveLogException.Kind.UNKNOWN, LiveLogException.Kind.NOT_NOW, LiveLogException.Kind.REFUSED);

    private final Random random;
    private final FakeClock clock;
    private final Consumer<String> notes;
    private final Consumer<String> onAdded;
    private final FakeSource redis;
    private final boolean trimmed;
    private final boolean counts;
    private final boolean rewrites;
    private final boolean shortLived;
    private final Ids ids;
    /** Length to which each append trims the key. */
    private final int maxLength;

    /** All keys that ever had the name, the present one last. */
    private final List<ModelKey> incarnations = new ArrayList<>();

    /** The next key goes on behind this id. */
    private Position lowest = Position.ZERO;
    /** The highest id of all keys. */
    private Position highest = Position.ZERO;

    /** True if the present key has ids of the one before, or lower ones. */
    private boolean rewound;

    private boolean everRewound;
    private int number;

    /** Ids that producers choose. */
    private enum Ids {
        TIME,
        COUNTER,
        MICROSECONDS,
        FUTURE
    }

    /**
     * Has a rule match the key, so that Redis tells of each change. Called before the start.
     *
     * @param creates makes the stream for the key
     */
    public static void addRule(Adopter adopter, EventLoop loop, Supplier<Future<Boolean>> creates) {
        adopter.findKeys(new KeyFinder("shop", List.of(RULE), adopter::has, (source, key) -> creates.get(), loop));
    }

    /**
     * @param trimmed true if Tidemark trims the key
     * @param onAdded told of the name of each new entry
     */
    public SimulatedSource(
            Random random,
            boolean trimmed,
            FakeClock clock,
            EventLoop loop,
            Consumer<String> notes,
            Consumer<String> onAdded) {
        this.trimmed = trimmed;
        this.random = random;
        this.clock = clock;
        this.notes = notes;
        this.onAdded = onAdded;
        redis = new FakeSource(loop);
        counts = random.nextInt(4) > 0;
        rewrites = random.nextInt(3) == 0;
        shortLived = rewrites && random.nextInt(3) == 0;
        ids = random.nextBoolean() ? Ids.TIME : Ids.values()[random.nextInt(Ids.values().length)];
        maxLength = random.nextBoolean() ? Integer.MAX_VALUE : 1 + random.nextInt(40);
        redis.untracked = random.nextInt(6) == 0 ? "a proxy is in front of Redis" : "";
        notes.accept("source: " + (counts ? "counts" : "doesn't count") + (rewrites ? ", is rewritten" : "") + ", ids "
                + ids + ", MAXLEN " + maxLength + (redis.untracked.isEmpty() ? "" : ", untracked"));
    }

    public SourceLink.Connector connector() {
        return redis;
    }

    /** Calls this whenever Tidemark asks for all that Redis tells of the key. */
    public void onLook(Runnable told) {
        redis.onLook = told;
    }

    /** Calls this with the name of each entry that Tidemark's own trims remove. */
    public void onTrimmed(Consumer<String> told) {
        redis.onTrimmed = entry -> told.accept(nameOf(entry));
    }

    private static String nameOf(SourceEntry entry) {
        return new String(entry.payload(), StandardCharsets.UTF_8);
    }

    // ---- producers

    private @Nullable ModelKey key() {
        return redis.keys.get(KEY);
    }

    /** Before the adoption the key is absent, has entries, or has had some and is empty. */
    public void prepare() {
        int how = random.nextInt(3);
        if (how > 0) {
            add(1 + random.nextInt(20));
        }
        if (how > 1) {
            notes.accept("producers empty the key");
            key().trim(0);
        }
    }

    /** Something that producers do. */
    public void change() {
        ModelKey key = key();
        if (shortLived && key != null && random.nextInt(3) == 0) {
            deleteKey(key);
            redis.touch(KEY);
            return;
        }
        int what = random.nextInt(rewrites ? 13 : 12);
        if (what < 8 || key == null || key.entries.isEmpty()) {
            add(random.nextInt(16) == 0 ? random.nextInt(150) : 1 + random.nextInt(6));
            return;
        }
        if (what < 9 && counts) {
            // A worker deletes entries as it acknowledges them, before anybody polls.
            int count = 2 + random.nextInt(6);
            add(count);
            key.entries.descendingKeySet().stream()
                    .limit(count)
                    .filter(id -> random.nextBoolean())
                    .toList()
                    .forEach(key::delete);
            notes.accept("a worker deletes up to " + key.deleted);
        } else if (what < 10) {
            int length = random.nextInt(1 + key.entries.size());
            notes.accept("producers trim to " + length);
            key.trim(length);
        } else if (what < 12) {
            List<Position> there = List.copyOf(key.entries.keySet());
            Position id = there.get(random.nextInt(3) == 0 ? there.size() - 1 : random.nextInt(there.size()));
            notes.accept("producers delete " + id);
            key.delete(id);
        } else {
            deleteKey(key);
        }
        redis.touch(KEY);
    }

    /**
     * The next key may have lower ids, or the same ones again. The latter not before our first trim: only the consumer group tells such a
     * key apart.
     */
    private void deleteKey(ModelKey key) {
        boolean mayRepeat = !trimmed || isGrouped();
        boolean lower = random.nextBoolean() && (mayRepeat || !everRewound);
        rewound = lower || (mayRepeat && random.nextBoolean());
        everRewound |= rewound;
        lowest = lower ? Position.ZERO : rewound ? key.last.previous() : mayRepeat ? key.last : highest;
        redis.keys.remove(KEY);
        notes.accept("producers delete the key, and go on behind " + lowest);
        if (random.nextBoolean()) {
            add(1 + random.nextInt(6));
        }
    }

    /** The key expires, if keys go away in this history. */
    public void expire() {
        ModelKey key = key();
        if (rewrites && key != null) {
            deleteKey(key);
            redis.touch(KEY);
        }
    }

    /** Adds entries. */
    public void add(int count) {
        ModelKey key = key();
        if (key == null) {
            key = new ModelKey(counts);
            key.last = lowest;
            redis.keys.put(KEY, key);
            incarnations.add(key);
        }
        for (int i = 0; i < count; i++) {
            onAdded.accept(nameOf(key.add(nextId(key.last), Integer.toString(++number))));
            key.trim(maxLength);
        }
        highest = Position.max(highest, key.last);
        notes.accept("added up to " + number + " " + key.last);
        redis.touch(KEY);
    }

    private Position nextId(Position last) {
        if (rewound) {
            return last.next();
        }
        long ms = switch (ids) {
            case TIME -> clock.wallMs();
            case COUNTER -> last.ms() + 1;
            case MICROSECONDS -> clock.wallMs() * 1_000;
            case FUTURE -> clock.wallMs() + 2_000_000_000_000L;
        };
        return Position.max(new Position(ms, 0), last.next());
    }

    // ---- faults

    /** Something that happens to the connection, or to Redis. */
    public void disturb() {
        switch (random.nextInt(5)) {
            case 0, 1 -> {
                if (redis.isConnected()) {
                    notes.accept("the connection breaks");
                    redis.breakDown();
                    redis.down = random.nextBoolean();
                }
            }
            case 2, 3 -> {
                notes.accept("answers are late");
                redis.hold(true);
            }
            default -> {
                redis.refusal = new LiveLogException(REFUSALS.get(random.nextInt(REFUSALS.size())), "injected");
                notes.accept("Redis answers " + redis.refusal);
            }
        }
    }

    /** Redis is well again, and what was on its way arrives. */
    public void calm() {
        redis.down = false;
        redis.refusal = null;
        redis.hold(false);
    }

    /** The process that was connected is dead. */
    public void killed() {
        redis.forgetLink();
    }

    // ---- what the producers know

    /** True if Redis counts, and the key is still the first one: then every loss has a number. */
    public boolean isCounted() {
        return counts && incarnations.size() == 1;
    }

    /** True if Redis counts. Otherwise nobody can tell that an entry was deleted singly. */
    public boolean counts() {
        return counts;
    }

    /** Id of the newest entry. */
    public Position last() {
        ModelKey key = key();
        return key == null ? Position.ZERO : key.last;
    }

    /** Number of entries that were ever added to the present key. */
    public long added() {
        ModelKey key = key();
        return key == null ? 0 : key.added;
    }

    /** True if producers delete the key at times and write it anew. */
    public boolean isRewritten() {
        return rewrites;
    }

    /** True if there is a key, with entries or without. */
    public boolean hasKey() {
        return key() != null;
    }

    /** True if the key has a consumer group. */
    public boolean isGrouped() {
        ModelKey key = key();
        return key != null && !key.groups.isEmpty();
    }

    /** Ids of all entries that the present key ever had, by name. */
    public Map<String, Position> written() {
        ModelKey key = key();
        Map<String, Position> written = new LinkedHashMap<>();
        (key == null ? List.<SourceEntry>of() : key.log).forEach(entry -> written.put(nameOf(entry), entry.id()));
        return written;
    }

    /** True if the present key has an entry with this id now. */
    public boolean has(Position id) {
        ModelKey key = key();
        return key != null && key.entries.containsKey(id);
    }

    /** Number of entries that were added and are gone. */
    public long gone() {
        ModelKey key = key();
        return key == null ? 0 : key.added - key.entries.size();
    }

    /** Names of the entries between two neighbours in a history that weren't deleted one by one; none if they are of different keys. */
    public Set<String> trimmedBetween(String before, String after) {
        for (ModelKey key : incarnations) {
            List<String> names = key.log.stream().map(SimulatedSource::nameOf).toList();
            int from = names.indexOf(before);
            int to = names.indexOf(after);
            if (from >= 0 && to > from + 1) {
                return key.log.subList(from + 1, to).stream()
                        .filter(entry -> !key.deletedOnes.contains(entry))
                        .map(SimulatedSource::nameOf)
                        .collect(Collectors.toSet());
            }
        }
        return Set.of();
    }
}
