package dev.tidemark.livelog;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import dev.tidemark.event.Erasure;
import dev.tidemark.event.Event;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.event.id.StripeId;
import io.vertx.core.Future;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collection;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.Executor;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A live log in memory, for tests without Redis; passes {@link LiveLogContract} as the real one does. Deterministic: nothing happens
 * but within a call, and without a Vert.x context futures complete within the call that completes them.
 *
 * <p>Fault model, what can be made to happen:
 * <ul>
 *   <li>replies are held and delivered later, in order ({@link #holdReplies}, {@link #deliver});
 *   <li>commands are on the wire but not executed yet ({@link #holdBytes}, {@link #arrive});
 *   <li>connections break ({@link #dropConnections}): what was unanswered is UNKNOWN, replies are lost, and commands that had not
 *       arrived wait until {@link #arriveLate} executes them (bytes of a closed connection) or {@link #forgetLate} drops them;
 *   <li>Redis is away ({@link #away}, {@link #back}): connects and reads are NOT_SENT;
 *   <li>a command is refused with any kind ({@link #refuse}, {@link #refuseNext}, {@link #accept}); UNKNOWN may execute it first
 *       ({@link #executeThenUnknown});
 *   <li>others write, trim, delete or rename ({@link #addForeign}, {@link #removeByOthers}, {@link #trimByOthers},
 *       {@link #deleteByOthers}, {@link #swapByOthers});
 *   <li>Redis comes back with what it had before ({@link #image}, {@link #restore}).
 * </ul>
 * Not in it: half a command, replies out of order, altered bytes.
 */
public final class FakeLiveLog implements LiveLogReader, LiveLogTrimmer, LiveLogAdmin, StripeAppender.Connector {
    /** What is sent to Redis; faults are chosen by it. */
    public enum Command {
        CONNECT,
        APPEND,
        FENCE,
        PROVE,
        CREATE_KEY,
        CENSUS,
        QUARANTINE,
        RESTORE_POSITION,
        RANGE,
        RANGE_REVERSE,
        STATE,
        TRIM,
        COPY_SEAM,
        COPIED_SEAM,
        CREATE_STREAM,
        REGISTERED,
        DELETE_STREAM,
        /** The commands of a {@link FakePrefix}. */
        OTHER
    }

    /** All that Redis holds at one moment. */
    public record Image(
            Map<StripeId, FakeKey> keys,
            Map<StreamName, String> seams,
            Map<StreamName, String> registry,
            Map<String, String> texts) {}

    /** Tells which appends are packed: at first, none. */
    public final FakePacks packs = new FakePacks();

    /** The number of streams in each batch of seams. */
    public final List<Integer> seamBatches = new ArrayList<>();

    /** Gets the events of each stored append, also in a {@link #fork}. */
    public BiConsumer<StripeId, List<Event>> onAppend = (stripe, events) -> {};

    private final Map<StripeId, FakeKey> keys = new TreeMap<>(FakeLiveLog::byText);
    private final Map<StreamName, String> seams = new TreeMap<>();
    private final Map<StreamName, String> registry = new TreeMap<>();
    /** The claim, the reservation, tombstones and ends of a {@link FakePrefix}. */
    final NavigableMap<String, String> texts = new TreeMap<>();
    /** Number of Redis's restarts. */
    int restarts;

    /** The number of connected replicas. Each has everything, unless it is stalled. */
    public int replicas = 1;
    /** The number of those replicas that confirm no write, as beyond a partition. */
    public int stalled;

    /** Further replicas, which still get their first copy. */
    public int syncing;

    /** True for an old primary, which no promotion concerns. */
    boolean isFork;
    /** False if this server's clients get no majority of the Sentinels for it. */
    public boolean isElected = true;
    /** Number of times that all connections broke. */
    int breaks;
    /** Null if commands and replies take no time. */
    @Nullable
    Executor network;

    private final List<FakeConnection> connections = new ArrayList<>();
    private final List<Runnable> late = new ArrayList<>();
    private final Set<Command> heldReplies = EnumSet.noneOf(Command.class);
    private final Set<Command> heldBytes = EnumSet.noneOf(Command.class);
    private final Map<Command, Refusal> refusals = new EnumMap<>(Command.class);
    private final Map<Command, Integer> executed = new EnumMap<>(Command.class);
    private final List<String> trace = new ArrayList<>();
    private boolean away;
    private boolean taken;
    private int inFlightMax = Integer.MAX_VALUE;

    /** How a command is answered instead of with its result; {@code times} counts down. */
    private record Refusal(LiveLogException.Kind kind, int times, boolean executes) {}

    private static int byText(StripeId left, StripeId right) {
        return left.toString().compareTo(right.toString());
    }

    // ---- faults
    // -------------------------------------------------------------------------------------------------------------

    /** From now on, each command and each reply arrives when the executor runs its task. A connection keeps its order. */
    public synchronized void delayBy(Executor delays) {
        network = delays;
    }

    /** From now on these commands (none named: all) are executed, but their replies wait for {@link #deliver}. */
    public synchronized void holdReplies(Command... commands) {
        heldReplies.addAll(chosen(commands));
    }

    /** Delivers all held replies, in order, and holds no more. */
    public synchronized void deliver() {
        heldReplies.clear();
        pumpAll(FakeConnection::releaseReplies);
    }

    /** From now on these commands (none named: all) stay on the wire, unexecuted, and all behind them on their connection. */
    public synchronized void holdBytes(Command... commands) {
        heldBytes.addAll(chosen(commands));
    }

    /** Executes what is held on open connections, in order, and holds no more. */
    public synchronized void arrive() {
        heldBytes.clear();
        pumpAll(FakeConnection::releaseBytes);
    }

    private void pumpAll(java.util.function.Consumer<FakeConnection> release) {
        for (FakeConnection connection : List.copyOf(connections)) {
            release.accept(connection);
            connection.pump();
        }
    }

    /** Breaks all connections. Unexecuted commands are kept for {@link #arriveLate}; nothing is held any more. */
    public synchronized void dropConnections() {
        breaks++;
        heldReplies.clear();
        heldBytes.clear();
        List<FakeConnection> broken = List.copyOf(connections);
        connections.clear();
        for (FakeConnection connection : broken) {
            late.addAll(connection.unexecuted());
        }
        for (FakeConnection connection : broken) {
            connection.broken();
        }
    }

    /** The users of the present connections learn of a break only once the result has run. Commands fail at once. */
    public synchronized Runnable holdClosings() {
        List<Runnable> held = new ArrayList<>();
        List<FakeConnection> present = List.copyOf(connections);
        present.forEach(connection -> connection.closings = held::add);
        return () -> {
            present.forEach(connection -> connection.closings = Runnable::run);
            held.forEach(Runnable::run);
        };
    }

    /** Bytes of closed connections are executed now; nobody gets their replies. Returns how many commands there were. */
    @CanIgnoreReturnValue
    public synchronized int arriveLate() {
        List<Runnable> commands = List.copyOf(late);
        late.clear();
        commands.forEach(Runnable::run);
        return commands.size();
    }

    /** Bytes of closed connections never arrive. */
    public synchronized void forgetLate() {
        late.clear();
    }

    /** Redis is gone: connections break, connects and reads fail with NOT_SENT, until {@link #back}. */
    public synchronized void away() {
        away = true;
        dropConnections();
    }

    synchronized boolean isAway() {
        return away;
    }

    public synchronized void back() {
        away = false;
    }

    /** Refuses these commands (none named: all) from now on. */
    public synchronized void refuse(LiveLogException.Kind kind, Command... commands) {
        for (Command command : chosen(commands)) {
            refusals.put(command, new Refusal(kind, Integer.MAX_VALUE, false));
        }
    }

    /** Refuses the next {@code times} of a command. */
    public synchronized void refuseNext(Command command, LiveLogException.Kind kind, int times) {
        refusals.put(command, new Refusal(kind, times, false));
    }

    /** The next one of a command is executed, but its answer is UNKNOWN (its connection stays open: a time-out). */
    public synchronized void executeThenUnknown(Command command) {
        refusals.put(command, new Refusal(LiveLogException.Kind.UNKNOWN, 1, true));
    }

    /** Refuses nothing any more. */
    public synchronized void accept() {
        refusals.clear();
    }

    /** How many commands may be without an answer on one connection; more are NOT_SENT. */
    public synchronized void inFlightMax(int max) {
        inFlightMax = max;
    }

    /** Somebody else's entry, without an ordinal. */
    public synchronized void addForeign(StripeId stripe, Position entry) {
        keys.computeIfAbsent(stripe, s -> new FakeKey(null)).add(FakeEntry.foreign(entry));
    }

    /** Somebody else's entry that looks exactly like one of ours. */
    public synchronized void forge(StripeId stripe, Event event) {
        key(stripe).add(FakeEntry.plain(event, 0));
    }

    /** Somebody else copies the newest pack of a stripe to another, and changes a byte. */
    synchronized void copyDamaged(StripeId from, StripeId to) {
        key(to).add(key(from).newest().damaged());
    }

    /** Somebody else adds an entry among the ids of the newest packs, if the key still takes that. False if it doesn't. */
    public synchronized boolean addForeignInsidePack(StripeId stripe) {
        FakeKey key = keys.get(stripe);
        Position inside = key == null ? null : packs.insideUnstored(stripe, key);
        if (inside != null) {
            addForeign(stripe, inside);
        }
        return inside != null;
    }

    /** Somebody else sets a key's position (XSETID). */
    public synchronized void positionByOthers(StripeId stripe, Position position) {
        key(stripe).positionByOthers(position);
    }

    /** What was put to a stripe's quarantine, by entry id. */
    public synchronized List<Position> quarantined(StripeId stripe) {
        FakeKey key = keys.get(stripe);
        return key == null ? List.of() : key.quarantined();
    }

    /** Somebody else removes one entry (XDEL). */
    public synchronized void removeByOthers(StripeId stripe, Position entry) {
        FakeKey key = keys.get(stripe);
        if (key != null) {
            key.remove(entry);
        }
    }

    /** Somebody else trims (XTRIM MINID); returns how many events are gone. */
    @CanIgnoreReturnValue
    public synchronized long trimByOthers(StripeId stripe, Position minId) {
        FakeKey key = keys.get(stripe);
        return key == null ? 0 : key.trim(minId);
    }

    /** Somebody else deletes the key (DEL). */
    public synchronized void deleteByOthers(StripeId stripe) {
        keys.remove(stripe);
    }

    /** Somebody else lets two keys change places (RENAME). */
    public synchronized void swapByOthers(StripeId left, StripeId right) {
        FakeKey moved = key(left);
        keys.put(left, key(right));
        keys.put(right, moved);
    }

    /** Somebody else restores the key of another stream under this one's name: it has as many events, of the same ids. */
    public synchronized void replaceByOthers(StripeId stripe) {
        StreamId other = new StreamId(new StreamName("another"), stripe.stream().generation());
        FakeKey key = new FakeKey(new StripeId(other, stripe.index()));
        for (Event event : events(stripe)) {
            byte[] payload = "another's".getBytes(StandardCharsets.UTF_8);
            key.add(FakeEntry.plain(
                    new Event(
                            event.id(),
                            event.entry(),
                            event.ordinal(),
                            Event.NO_TIME,
                            false,
                            event.type(),
                            null,
                            payload),
                    0));
        }
        keys.put(stripe, key);
    }

    /** The key is as an earlier version made it: it doesn't say whose it is. */
    public synchronized void unmarkByOthers(StripeId stripe) {
        key(stripe).unmark();
    }

    /** What Redis holds now, to come back with it later. */
    public synchronized Image image() {
        Map<StripeId, FakeKey> copies = new TreeMap<>(FakeLiveLog::byText);
        keys.forEach((stripe, key) -> copies.put(stripe, key.copy()));
        return new Image(copies, new TreeMap<>(seams), new TreeMap<>(registry), new TreeMap<>(texts));
    }

    /** Another server with the same data and run, and without connections. */
    public synchronized FakeLiveLog fork() {
        FakeLiveLog other = new FakeLiveLog();
        other.restore(image());
        other.restarts = restarts;
        other.network = network;
        other.onAppend = onAppend;
        other.replicas = 0;
        other.isFork = true;
        return other;
    }

    /** Redis restarts with what it held then: connections break. */
    public synchronized void restore(Image image) {
        continueWith(image);
        restarts++;
    }

    /** Takes the data of a {@link #fork}, and stays the same run: connections break. */
    public synchronized void continueWith(Image image) {
        dropConnections();
        late.clear();
        keys.clear();
        image.keys().forEach((stripe, key) -> keys.put(stripe, key.copy()));
        seams.clear();
        seams.putAll(image.seams());
        registry.clear();
        registry.putAll(image.registry());
        texts.clear();
        texts.putAll(image.texts());
    }

    private static Collection<Command> chosen(Command... commands) {
        return commands.length == 0 ? EnumSet.allOf(Command.class) : List.of(commands);
    }

    // ---- what a test looks at
    // -----------------------------------------------------------------------------------------------

    /** Our events of a stripe, oldest first. */
    public synchronized List<Event> events(StripeId stripe) {
        FakeKey key = keys.get(stripe);
        return key == null || key.isOfAnother(stripe) ? List.of() : key.events();
    }

    /** The entries of a stripe, oldest first. */
    public synchronized List<FakeEntry> entries(StripeId stripe) {
        FakeKey key = keys.get(stripe);
        return key == null || key.isOfAnother(stripe) ? List.of() : key.entries();
    }

    /** Whether a key's position is above its newest entry. */
    public synchronized boolean isFenced(StripeId stripe) {
        FakeKey key = keys.get(stripe);
        return key != null && key.state().lastGenerated().isAfter(key.state().last());
    }

    public synchronized boolean exists(StripeId stripe) {
        return keys.containsKey(stripe);
    }

    /** {@code EVT… ms-seq generation}, or null. */
    public synchronized @Nullable String seam(StreamName stream) {
        return seams.get(stream);
    }

    public synchronized Map<StreamName, String> registry() {
        return Map.copyOf(registry);
    }

    /** The commands since the last call, as in {@link #trace}. */
    public synchronized List<String> takeTrace() {
        if (trace.isEmpty()) {
            return List.of();
        }
        List<String> taken = trace();
        trace.clear();
        return taken;
    }

    /** What was executed, one line a command, in order. */
    public synchronized List<String> trace() {
        return List.copyOf(trace);
    }

    /** How many of a command were executed (refused ones aren't). */
    public synchronized int executed(Command command) {
        return executed.getOrDefault(command, 0);
    }

    public synchronized int connections() {
        return connections.size();
    }

    // ---- the ports
    // ----------------------------------------------------------------------------------------------------------

    @Override
    public synchronized boolean isTaken() {
        return taken;
    }

    /** Another server has the prefix from now on. */
    public synchronized void take() {
        taken = true;
    }

    @Override
    public synchronized Future<StripeAppender> connect(Runnable onClosed) {
        Runnable closed = FakeConnection.onCallersContext(onClosed);
        return once(Command.CONNECT, "connect", () -> {
            FakeConnection connection = new FakeConnection(this, closed);
            connections.add(connection);
            return new FakeAppender(this, connection);
        });
    }

    @Override
    public Future<LiveLogPage> range(StripeId stripe, Position after, Position through, int count) {
        return once(Command.RANGE, "range " + stripe, () -> pageAfter(stripe, after, through, count));
    }

    @Override
    public Future<LiveLogPage> rangeReverse(StripeId stripe, Position before, Position from, int count) {
        return once(Command.RANGE_REVERSE, "rangeReverse " + stripe, () -> pageBefore(stripe, before, from, count));
    }

    @Override
    public Future<LiveLogState> state(StripeId stripe) {
        return once(Command.STATE, "state " + stripe, () -> stateOf(stripe));
    }

    @Override
    public Future<Long> trim(StripeId stripe, Position minId) {
        return once(Command.TRIM, "trim " + stripe + " " + minId, () -> {
            FakeKey key = keys.get(stripe);
            return key == null ? 0 : own(stripe, key).trim(minId);
        });
    }

    @Override
    public Future<Void> blank(StripeId stripe, Erasure erasure, int pageEvents) {
        return once(Command.TRIM, "blank " + stripe, () -> {
            FakeKey key = keys.get(stripe);
            if (key != null) {
                // Redis copies page by page, and so refuses the counts that a range refuses.
                var unused = key.pageAfter(Position.ZERO, Position.MAX, pageEvents);
                own(stripe, key).blank(stripe, erasure);
            }
            return null;
        });
    }

    @Override
    public Future<Void> dropBlanking(StripeId stripe) {
        return Future.succeededFuture();
    }

    @Override
    public Future<Void> copySeam(StreamId stream, Position watermark) {
        return once(Command.COPY_SEAM, "copySeam " + stream + " " + watermark, () -> {
            seams.put(
                    stream.name(),
                    LiveLogKeys.seamText(stream, watermark, new StringBuilder()).toString());
            return null;
        });
    }

    @Override
    public Future<Position> copiedSeam(StreamId stream) {
        return once(
                Command.COPIED_SEAM,
                "copiedSeam " + stream,
                () -> LiveLogKeys.seamOf(stream, seams.getOrDefault(stream.name(), "")));
    }

    @Override
    public Future<Void> create(StreamId stream, int stripes, String description) {
        return once(Command.CREATE_STREAM, "create " + stream, () -> {
            for (int i = 0; i < stripes; i++) {
                createKey(new StripeId(stream, i));
            }
            registry.put(stream.name(), description);
            return null;
        });
    }

    /** The descriptions of all streams, by name. */
    public Future<Map<String, String>> registered() {
        return once(Command.REGISTERED, "registered", () -> {
            Map<String, String> all = new TreeMap<>();
            registry.forEach((name, description) -> all.put(name.value(), description));
            return all;
        });
    }

    @Override
    public Future<Void> delete(StreamId stream, int stripes) {
        return once(Command.DELETE_STREAM, "delete " + stream, () -> {
            for (int i = 0; i < stripes; i++) {
                keys.remove(new StripeId(stream, i));
            }
            dropEnd(stream);
            String generation = stream.generation().toString();
            seams.computeIfPresent(stream.name(), (name, seam) -> seam.endsWith(generation) ? null : seam);
            registry.computeIfPresent(stream.name(), (name, text) -> isOf(generation, text) ? null : text);
            return null;
        });
    }

    /** See {@link dev.tidemark.livelog.redis.RedisLiveLog#wake}. */
    public Future<Void> wake(StreamId stream, String description, Position watermark) {
        return once(Command.CREATE_STREAM, "wake " + stream, () -> {
            StripeId stripe = new StripeId(stream, 0);
            if (!keys.containsKey(stripe)) {
                createKey(stripe);
                key(stripe).positionByOthers(watermark);
            }
            registry.put(stream.name(), description);
            return null;
        });
    }

    /** See {@link dev.tidemark.livelog.redis.RedisLiveLog#register}. */
    public synchronized void register(StreamId stream, String description) {
        registry.put(stream.name(), description);
    }

    /** See {@link dev.tidemark.livelog.redis.RedisLiveLog#removeIdleKeys}. */
    public Future<Void> rest(StreamId stream, Position watermark) {
        return once(Command.DELETE_STREAM, "rest " + stream, () -> {
            String generation = stream.generation().toString();
            seams.computeIfPresent(stream.name(), (name, seam) -> seam.endsWith(generation) ? null : seam);
            registry.computeIfPresent(stream.name(), (name, text) -> isOf(generation, text) ? null : text);
            keys.computeIfPresent(
                    new StripeId(stream, 0), (stripe, key) -> key.state().last().isAfter(watermark) ? key : null);
            return null;
        });
    }

    /** See {@link LiveLog#leaveRegistry}. */
    Future<Void> leaveRegistry(StreamId stream) {
        return once(Command.DELETE_STREAM, "rest with keys " + stream, () -> {
            String generation = stream.generation().toString();
            registry.computeIfPresent(stream.name(), (name, text) -> isOf(generation, text) ? null : text);
            return null;
        });
    }

    /** The texts whose names begin with a prefix, by the rest of their names. */
    Map<String, String> fields(String prefix) {
        Map<String, String> fields = new TreeMap<>();
        texts.subMap(prefix, prefix + Character.MAX_VALUE)
                .forEach((name, text) -> fields.put(name.substring(prefix.length()), text));
        return fields;
    }

    void dropEnd(StreamId stream) {
        texts.computeIfPresent(
                FakePrefix.END + stream.name().value(),
                (name, text) -> isOf(stream.generation().toString(), text) ? null : text);
    }

    private static boolean isOf(String generation, String description) {
        return description.contains(generation) || !description.contains("\"generation\"");
    }

    /** One command on a connection of its own, as from a pool. */
    synchronized <T> Future<T> once(Command command, String text, Supplier<@Nullable T> action) {
        FakeConnection connection = new FakeConnection(this, () -> {});
        if (away) {
            return connection.failed(LiveLogException.Kind.NOT_SENT, "Redis is away");
        }
        connections.add(connection);
        return connection.send(command, text, action).onComplete(done -> forget(connection));
    }

    private synchronized void forget(FakeConnection connection) {
        connections.remove(connection);
    }

    // ---- Redis itself: called by connections when a command arrives
    // -------------------------------------------------------------

    int inFlightMax() {
        return inFlightMax;
    }

    boolean holdsReply(Command command) {
        return heldReplies.contains(command);
    }

    boolean holdsBytes(Command command) {
        return heldBytes.contains(command);
    }

    /** Executes a command as Redis would, or refuses it as a test wants. */
    <T> @Nullable T execute(Command command, String text, Supplier<@Nullable T> action) {
        Refusal refusal = refusals.get(command);
        if (refusal == null) {
            return executeNow(command, text, action);
        }
        if (refusal.times() == 1) {
            refusals.remove(command);
        } else if (refusal.times() < Integer.MAX_VALUE) {
            refusals.put(command, new Refusal(refusal.kind(), refusal.times() - 1, refusal.executes()));
        }
        if (refusal.executes()) {
            T unseen = executeNow(command, text, action);
            trace.add(text + " unseen " + unseen);
        }
        throw new LiveLogException(refusal.kind(), "refused by the test: " + text);
    }

    private <T> @Nullable T executeNow(Command command, String text, Supplier<@Nullable T> action) {
        T result = action.get();
        executed.merge(command, 1, Integer::sum);
        trace.add(text);
        return result;
    }

    void createKey(StripeId stripe) {
        keys.computeIfAbsent(stripe, FakeKey::new);
    }

    synchronized NewEntries entriesOf(StripeId stripe, List<Event> events, long packedBefore) {
        return packs.entries(stripe, events, packedBefore);
    }

    void append(StripeId stripe, NewEntries entries) {
        packs.append(key(stripe), entries);
        onAppend.accept(stripe, entries.events());
    }

    StripeAppender.Displaced prove(StripeId stripe, StripeAppender.ExpectedEntry witness) {
        FakeKey key = keys.get(stripe);
        if (key == null || key.proves(stripe, witness)) {
            return StripeAppender.Displaced.NONE;
        }
        keys.remove(stripe);
        return key.displaced(stripe + " aside");
    }

    private static FakeKey own(StripeId stripe, FakeKey key) {
        if (!key.isOf(stripe)) {
            throw new LiveLogException(LiveLogException.Kind.WRONG_KEY, "the key of " + stripe + " isn't its own");
        }
        return key;
    }

    LiveLogCensus census(StripeId stripe) {
        FakeKey key = keys.get(stripe);
        return key == null || !key.isOf(stripe) ? new LiveLogCensus(false, 0, 0, 0) : key.census();
    }

    StripeAppender.Quarantined quarantine(StripeId stripe, Position after, boolean everything, int count) {
        FakeKey key = keys.get(stripe);
        return key == null
                ? new StripeAppender.Quarantined(0, Position.ZERO, after, false)
                : key.quarantine(after, everything, count);
    }

    void restorePosition(StripeId stripe, Position through, Position fence) {
        key(stripe).restorePosition(through, fence);
    }

    void fence(StripeId stripe, Position fence) {
        packs.fence(stripe, key(stripe), fence);
    }

    Position newestAtFence(StripeId stripe) {
        FakeKey key = keys.get(stripe);
        return key == null ? Position.ZERO : key.newestAtFence();
    }

    private FakeKey key(StripeId stripe) {
        FakeKey key = keys.get(stripe);
        if (key == null) {
            throw new LiveLogException(LiveLogException.Kind.KEY_MISSING, stripe + " has no key");
        }
        return key;
    }

    LiveLogPage pageAfter(StripeId stripe, Position after, Position through, int count) {
        FakeKey key = keys.get(stripe);
        return key == null
                ? new LiveLogPage(List.of(), 0, after, false)
                : own(stripe, key).pageAfter(after, through, count);
    }

    LiveLogPage pageBefore(StripeId stripe, Position before, Position from, int count) {
        FakeKey key = keys.get(stripe);
        return key == null
                ? new LiveLogPage(List.of(), 0, before, false)
                : own(stripe, key).pageBefore(before, from, count);
    }

    public synchronized LiveLogState stateOf(StripeId stripe) {
        FakeKey key = keys.get(stripe);
        return key == null ? new LiveLogState(false, 0, Position.ZERO, Position.ZERO, Position.ZERO, 0) : key.state();
    }
}
