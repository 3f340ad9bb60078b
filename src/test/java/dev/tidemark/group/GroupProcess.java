package dev.tidemark.group;

import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.group.delivery.ShardGroups;
import dev.tidemark.read.Reads;
import dev.tidemark.read.World;
import dev.tidemark.runtime.ClientMemory;
import dev.tidemark.runtime.EventLoop;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.HashSet;
import java.util.List;
import java.util.Random;

/** The real groups of one process, over a simulated stream with its real reads, and a journal whose appends take time and may fail. */
final class GroupProcess implements BareGroupStore, JournalLog, EventLoop {

    final ShardGroups groups;
    final ClientMemory memory = ClientMemory.unlimited();
    private final World world;
    private final StoredJournal journal;
    private final Random random;
    private final GroupStream source;

    boolean alive = true;

    /** One append of so many fails, before or after it has stored some of its records; 0 for none. */
    int failsOneIn;

    /** Greatest time that a step of an append takes. */
    int delayMs;

    int timers;
    int appends;

    GroupProcess(World world, StoredJournal journal, Random random) {
        this.world = world;
        this.journal = journal;
        this.random = random;
        source = new LocalGroupStream(world, reads(world.reads()), () -> this);
        groups = new ShardGroups(this, List.of(this), Promise::promise, world, memory, new HashSet<>());
    }

    /** Makes pages of any size, as real ones are. */
    private Reads reads(Reads real) {
        return (Reads) java.lang.reflect.Proxy.newProxyInstance(
                Reads.class.getClassLoader(),
                new Class<?>[] {Reads.class},
                (proxy, method, arguments) -> ((Future<?>) method.invoke(real, arguments))
                        .map(scan -> scan instanceof Reads.Glance
                                ? scan
                                : (Reads.Scan) (eventsMax, bytesMax) -> ((Reads.Scan) scan)
                                        .next(
                                                random.nextBoolean() ? eventsMax : 1 + random.nextInt(eventsMax) % 8,
                                                bytesMax)));
    }

    @Override
    public void post(Runnable task) {
        world.post(() -> run(task));
    }

    @Override
    public Runnable schedule(long inMs, Runnable task) {
        boolean[] open = {true};
        Runnable end = () -> {
            timers -= open[0] ? 1 : 0;
            open[0] = false;
        };
        timers++;
        Runnable cancel = world.schedule(inMs, () -> {
            if (open[0]) {
                end.run();
                run(task);
            }
        });
        return () -> {
            end.run();
            cancel.run();
        };
    }

    private void run(Runnable task) {
        if (alive) {
            task.run();
        }
    }

    private void later(Runnable step) {
        int ms = delayMs == 0 || random.nextBoolean() ? 0 : 1 + random.nextInt(delayMs);
        if (ms == 0) {
            post(step);
        } else {
            schedule(ms, step);
        }
    }

    // ---- the store

    @Override
    public GroupStream source(StreamName stream) {
        return source.exists() ? source : null;
    }

    @Override
    public JournalLog journal(StreamName stream) {
        return journal.exists ? this : null;
    }

    @Override
    public Future<JournalLog> openJournal(StreamId stream) {
        journal.exists = true;
        return Future.succeededFuture(this);
    }

    @Override
    public List<StreamName> withJournals() {
        return journal.exists ? List.of(world.name()) : List.of();
    }

    // ---- the journal

    @Override
    public boolean exists() {
        return journal.exists;
    }

    @Override
    public Future<Position> end() {
        Promise<Position> end = Promise.promise();
        Position now = journal.end;
        later(() -> end.complete(now));
        return end.future();
    }

    @Override
    public Future<Reads.Scan> newestFirst() {
        return Future.succeededFuture(journal.newestFirst());
    }

    @Override
    public Future<List<Position>> append(List<byte[]> records, Position end) {
        appends++;
        Promise<List<Position>> answer = Promise.promise();
        later(() -> {
            if (!end.equals(journal.end)) {
                answer.fail(new Problem(Problem.Kind.PRECONDITION_FAILED, "it ends elsewhere"));
                return;
            }
            boolean fails = failsOneIn > 0 && random.nextInt(failsOneIn) == 0;
            int count = fails ? random.nextInt(records.size() + 1) : records.size();
            List<Position> ids = journal.add(records.subList(0, count));
            later(() -> answer.handle(
                    fails
                            ? Future.failedFuture(Problem.unavailable(Problem.Stored.UNKNOWN, "Redis is away"))
                            : Future.succeededFuture(ids)));
        });
        return answer.future();
    }

    @Override
    public Future<Void> archive(Position through) {
        Promise<Void> archived = Promise.promise();
        later(() -> {
            journal.kept = Position.max(journal.kept, through);
            archived.complete();
        });
        return archived.future();
    }

    @Override
    public Position durableThrough() {
        return journal.kept;
    }

    @Override
    public void prune(Position through) {
        if (alive) {
            journal.prune(through);
        }
    }

    @Override
    public Future<Void> delete() {
        journal.exists = false;
        journal.prune(Position.MAX);
        journal.end = Position.ZERO;
        return Future.succeededFuture();
    }
}
