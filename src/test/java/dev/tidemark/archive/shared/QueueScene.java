package dev.tidemark.archive.shared;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.archive.ArchiveAppender;
import dev.tidemark.archive.ArchiveContract;
import dev.tidemark.archive.ArchiveCopy;
import dev.tidemark.archive.ArchiveException;
import dev.tidemark.archive.ArchivePage;
import dev.tidemark.archive.QueueCopy;
import dev.tidemark.archive.Sample;
import dev.tidemark.archive.store.SmallArchive;
import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.event.Event;
import dev.tidemark.event.chunk.Chunk;
import dev.tidemark.event.chunk.ChunkBuilder;
import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/** A shared queue whose streams know what they must read. Its worker runs only when somebody waits for a write. */
final class QueueScene implements QueueHost {
    private static final int ALL = Integer.MAX_VALUE;
    private static final CompletableFuture<Void> DONE = CompletableFuture.completedFuture(null);

    final Race race;
    private final Medium medium;
    private final QueueOptions options;
    private final Queue<Runnable> tasks = new ConcurrentLinkedQueue<>();
    private final List<Device> devices = new ArrayList<>();
    private Folders folders;
    SharedQueue queue;
    volatile boolean streamsArePlain = true;
    boolean tierHasFolders = true;
    long nowMs = Sample.DAY;
    /** The queue in the tier, from the next restart on. */
    QueueCopy copy;

    QueueScene(Medium medium, Race race, QueueOptions options) {
        this.medium = medium;
        this.race = race;
        this.options = options;
        start();
    }

    private void start() {
        folders = race.watching("folders", Folders.class, medium.folders());
        queue = SharedQueue.over(
                Medium.QUEUE,
                race.watching("entries", ArchiveAppender.class, medium.entries()),
                race.watching("index", ArchiveAppender.class, medium.index()),
                folders,
                options,
                tasks::add,
                () -> nowMs);
        if (copy != null) {
            queue.inTier().setCopy(copy);
        }
        queue.load(0);
        new FolderReconciler(queue).of(medium.list());
        queue.host(this);
    }

    void restart() {
        tasks.clear();
        medium.stop();
        start();
        devices.forEach(Device::find);
    }

    @Override
    public boolean isPlain(StreamId stream) {
        return streamsArePlain;
    }

    @Override
    public boolean isCopied(StreamId folder, Position through) {
        return tierHasFolders;
    }

    void await(CompletableFuture<Void> write) {
        race.pass("before the worker");
        for (Runnable task = tasks.poll(); task != null; task = tasks.poll()) {
            task.run();
        }
        race.await(write);
    }

    /** Creates streams together. */
    List<Device> create(int count) {
        List<Device> made = IntStream.range(devices.size(), devices.size() + count)
                .mapToObj(Device::new)
                .toList();
        made.stream()
                .map(device -> queue.changes().create(device.record))
                .toList()
                .forEach(this::await);
        made.forEach(Device::find);
        devices.addAll(made);
        return made;
    }

    /** Folds one event of each stream, all in one round. */
    void foldAll(int bytes) {
        List<ArchiveAppender.Force> forces =
                devices.stream().map(device -> device.beginFold(bytes)).toList();
        IntStream.range(0, forces.size()).forEach(i -> devices.get(i).endFold(forces.get(i)));
    }

    /** One step of the upkeep; true if there is more to do. */
    boolean tend(long spareBytes) {
        return queue.upkeep().tend(folder -> tierHasFolders ? Position.MAX : Position.ZERO, Position.MAX, spareBytes);
    }

    /** Runs a compaction until the old files are gone. One thread at a time tends a queue. */
    synchronized void compact() {
        long end = queue.log().end();
        queue.upkeep().compactSoon();
        for (int step = 0; tend(Long.MAX_VALUE) || queue.log().pruned() < end; step++) {
            assertTrue(step < 100, "the compaction doesn't end");
        }
    }

    /** Checks all streams while nothing else runs. */
    void check() {
        devices.forEach(Device::check);
        assertEquals(
                devices.stream()
                        .filter(device -> queue.catalog().has(device.id))
                        .count(),
                queue.catalog().count(),
                "young streams");
        assertEquals(
                devices.stream()
                        .mapToLong(device -> queue.catalog().folderBytes(device.id))
                        .sum(),
                queue.catalog().folderBytes(),
                "bytes of folders");
        assertEquals(List.of(), queue.catalog().tombstones());
        assertFalse(queue.upkeep().takeLoss(), "a loss is reported");
    }

    /** A stream. A lock stands for its lane of the fold. */
    final class Device {
        final StreamId id;
        private final ReentrantLock lane = new ReentrantLock();
        /** With the event of a fold under way. */
        final List<Event> events = new CopyOnWriteArrayList<>();

        private volatile int published;
        private volatile StreamRecord record;
        private volatile boolean isDeleted;
        /** True once the server would begin nothing more for the stream. */
        private volatile boolean isGone;

        ArchiveAppender archive;

        private Device(int number) {
            id = new StreamId(new StreamName("device-" + number), new Generation(100 + number));
            record = new StreamRecord(id, QueueOnDisk.RECORD.settings(), Sample.DAY, false);
        }

        private void find() {
            if (!isDeleted) {
                archive = queue.catalog().has(id) ? queue.archive(id) : queue.archive(id, folders.of(record));
            }
        }

        private void onLane(Runnable step) {
            lane.lock();
            try {
                step.run();
            } finally {
                lane.unlock();
            }
        }

        boolean isOnLane() {
            return lane.isHeldByCurrentThread();
        }

        /** A step may fail once the deletion has begun, but only by saying so. */
        private void unlessDeleted(Runnable step) {
            try {
                if (!isGone) {
                    step.run();
                }
            } catch (Problem | ArchiveException e) {
                boolean saysSo = e instanceof ArchiveException ofFolder
                        ? ofFolder.kind() == ArchiveException.Kind.CLOSED
                        : Problem.isNotFound(e);
                if (!isDeleted || !saysSo) {
                    throw e;
                }
            }
        }

        /** Folds one event that doesn't compress. */
        void fold(int bytes) {
            onLane(() -> unlessDeleted(() -> endFold(beginFold(bytes))));
        }

        ArchiveAppender.Force beginFold(int bytes) {
            int ordinal = events.size() + 1;
            byte[] payload = new byte[bytes];
            new Random(id.generation().number() << 20 | ordinal).nextBytes(payload);
            assertEquals(last(), archive.verifyBeforeFold());
            events.add(Sample.event(Sample.at(10L * ordinal, 0), ordinal, payload));
            archive.append(slices(events.get(ordinal - 1)));
            return archive.forceSoon();
        }

        /** Folds the events that a loss has taken from the end, as the fold does from the live log. */
        void foldLostEnd() {
            Position end = archive.verify();
            List<Event> lost =
                    events.stream().filter(event -> event.id().isAfter(end)).toList();
            for (Event event : lost) {
                ArchiveContract.fold(archive, id.generation(), List.of(event));
            }
            published = events.size();
        }

        private List<Slice> slices(Event event) {
            ChunkBuilder chunk = new ChunkBuilder(id.generation(), 0);
            chunk.add(event);
            return List.of(chunk.seal().slice());
        }

        void endFold(ArchiveAppender.Force force) {
            await(force.done());
            archive.publish(events.get(events.size() - 1).id());
            published = events.size();
        }

        Position last() {
            return published == 0 ? Position.ZERO : events.get(published - 1).id();
        }

        /** Moves the recent part or raises the base, if that is due. */
        void move() {
            onLane(() -> unlessDeleted(() -> queue.moves().tend(id)));
        }

        void rest() {
            askOnLane(() -> queue.changes().prepareIdle(id, Position.ZERO));
            queue.changes().becameIdle(id);
        }

        /** Gives the record attributes that no other stream has. */
        CompletableFuture<Void> beginChange() {
            record = record.with(
                    new StreamRecord.Life(Sample.DAY, id.generation().number() + record.keyGoneMs()));
            if (hasFolder()) {
                folders.put(record);
            }
            return queue.catalog().has(id) ? queue.changes().replace(record) : DONE;
        }

        void change() {
            askOnLane(() -> isDeleted ? DONE : beginChange());
        }

        /** The lane doesn't wait for the force of a change. */
        private void askOnLane(Supplier<CompletableFuture<Void>> change) {
            AtomicReference<CompletableFuture<Void>> write = new AtomicReference<>(DONE);
            onLane(() -> unlessDeleted(() -> write.set(change.get())));
            unlessDeleted(() -> await(write.get()));
        }

        private boolean hasFolder() {
            return !queue.catalog().has(id) || queue.catalog().hasFolder(id);
        }

        /** The changes of one name take turns. */
        synchronized void delete() {
            askOnLane(() -> {
                // The archive keeps the figures that it has seen last.
                assertEquals(last(), archive.watermark());
                isDeleted = true;
                if (!hasFolder()) {
                    return queue.changes().bury(id);
                }
                folders.put(record.tombstone());
                return queue.changes().buryWithFolder(id);
            });
            // Others still hold the archive.
            read(true, ALL);
            read(false, ALL);
            isGone = true;
            if (queue.catalog().hasTombstone(id)) {
                onLane(() -> queue.changes().removeFailedMove(id));
                await(queue.changes().remove(id));
            } else {
                onLane(() -> {
                    folders.remove(id);
                    queue.changes().removeWithFolder(id);
                });
            }
        }

        /** A read has all events that were published before it, and may have later ones. */
        void read(boolean isForward, int pageEvents) {
            unlessDeleted(() -> {
                int atLeast = published;
                assertFalse(last().isAfter(archive.watermark()), "W has fallen");
                List<Chunk> pages = new ArrayList<>();
                Position at = isForward ? Position.ZERO : Position.MAX;
                while (at != null) {
                    ArchivePage page = isForward
                            ? archive.read(at, Position.MAX, pageEvents, ALL)
                            : archive.readReverse(at, Position.ZERO, pageEvents, ALL);
                    assertEquals(List.of(), page.gaps());
                    pages.add(isForward ? pages.size() : 0, page.events());
                    at = !page.more()
                            ? null
                            : isForward ? page.events().last() : page.events().first();
                }
                assertHas(atLeast, pages);
            });
        }

        /** Reads as a backup does. Needs files. */
        void copy() {
            unlessDeleted(() -> {
                int atLeast = published;
                List<Chunk> parts = new ArrayList<>();
                ArchiveCopy copy = archive.copy(Position.ZERO);
                for (ArchiveCopy.Part part = copy.next(ALL); part.count() > 0; part = copy.next(ALL)) {
                    parts.add(SmallArchive.of(id.generation(), part.excerpts())
                            .forward(part.first().previous(), Position.MAX, ALL, ALL, null)
                            .events());
                }
                assertHas(atLeast, parts);
            });
        }

        private void assertHas(int atLeast, List<Chunk> pages) {
            List<Event> all = List.copyOf(events);
            int read = 0;
            for (Chunk page : pages) {
                ArchiveContract.assertSame(all.subList(read, Math.min(all.size(), read + page.count())), page);
                read += page.count();
            }
            assertTrue(read >= atLeast, "read " + read + " of " + atLeast + " events");
        }

        void check() {
            if (isDeleted) {
                assertNull(queue.row(id), "row of a deleted stream");
                assertFalse(
                        medium.list().streams().stream()
                                .anyMatch(folder -> folder.id().equals(id)),
                        "folder of a deleted stream");
                return;
            }
            archive.open();
            read(true, ALL);
            read(false, ALL);
            assertEquals(last(), archive.watermark());
            assertEquals(published, archive.events());
            if (hasFolder()) {
                assertEquals(record, folders.record(id));
            }
            if (queue.catalog().has(id)) {
                assertEquals(record, queue.catalog().find(id.name()).record());
            }
        }
    }
}
