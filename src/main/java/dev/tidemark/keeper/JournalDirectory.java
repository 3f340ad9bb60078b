package dev.tidemark.keeper;

import dev.tidemark.event.id.NamePrefix;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds, creates and deletes the journals of a shard. A journal is a hidden stream that holds the state of one stream's
 * groups. A collection's checkpoints lie in a second kind of journal. A journal's <i>owner</i> is the stream that it
 * belongs to. A <i>stray</i> is a journal whose owner is gone. Any thread; futures complete on the caller's context.
 */
public record JournalDirectory(StreamDirectory streams) {
    private static final Logger LOG = LoggerFactory.getLogger(JournalDirectory.class);

    public @Nullable KeeperStream find(StreamName stream) {
        return streams.find(stream.journal());
    }

    /** The names of the streams that have a journal. */
    public List<StreamName> owners() {
        return owners(List.of(""), "", Integer.MAX_VALUE);
    }

    /**
     * Lists the streams that have a journal and whose names begin with one of the prefixes. Returns up to {@code limit}
     * names in sorted order, beginning after the name {@code after}.
     */
    public List<StreamName> owners(List<String> prefixes, String after, int limit) {
        List<StreamName> found = new ArrayList<>();
        for (String prefix : StreamList.widest(prefixes)) {
            String wanted = StreamName.journalPrefix(prefix);
            // A journal's name is a reserved prefix plus its stream's name. Begin at the prefix or at `after`,
            // whichever sorts later.
            String from = prefix.compareTo(after) > 0 ? NamePrefix.lowest(wanted) : StreamName.journalPrefix(after);
            Predicate<@Nullable String> isWanted = name -> name != null && NamePrefix.selects(wanted, name);
            Predicate<String> isNew = name -> !name.equals(StreamName.journalPrefix(after));
            IdleStreams idle = streams.idle;
            // Two lists have journals: that of the young ones, which may be idle, and that of the awake ones. A journal
            // that gets its own folder enters the second list before it leaves the first. So reading the lists in this
            // order misses none.
            Set<String> names = new TreeSet<>();
            if (idle != null) {
                idle.journalsFrom(from)
                        .takeWhile(isWanted)
                        .filter(isNew)
                        .limit(limit)
                        .forEach(names::add);
            }
            Stream.iterate(streams.awake.ceilingKey(from), isWanted, streams.awake::higherKey)
                    .filter(isNew)
                    .limit(limit)
                    .forEach(names::add);
            names.stream().limit(limit - found.size()).forEach(name -> found.add(new StreamName(name).owner()));
        }
        return found;
    }

    /**
     * Returns the journal of a stream's groups, and creates it if necessary. A creation holds the lock of the stream's
     * name, so that a deletion of the stream finds the journal.
     */
    public Future<KeeperStream> open(StreamId stream) {
        return open(stream, stream.name().journal());
    }

    /** Returns the stream's journal of that name, for groups or for checkpoints, and creates it if necessary. */
    public Future<KeeperStream> open(StreamId stream, StreamName journal) {
        KeeperStream known = streams.find(journal);
        if (known != null) {
            return Future.succeededFuture(known);
        }
        return streams.nameLocks.run(stream.name(), () -> {
            KeeperStream owner = streams.find(stream.name());
            if (owner == null || !owner.id().equals(stream)) {
                return Future.failedFuture(Problem.noStream(stream.name()));
            }
            return streams.put(journal, Map.of()).map(put -> (KeeperStream) put.stream());
        });
    }

    /** Deletes the journal of a stream that was just deleted. Never fails: {@link #deleteStrays} tries again. */
    Future<Void> follow(KeeperStream deleted) {
        return deleteOf(deleted.name()).otherwise(failure -> {
            LOG.warn("the groups of the deleted stream {} are removed later: {}", deleted.id(), failure.getMessage());
            streams.mayHaveStrayJournals.set(true);
            return null;
        });
    }

    /** Deletes the journals of a name that no stream has. The caller holds the lock of that name. */
    Future<Void> deleteOf(StreamName stream) {
        KeeperStream journal = stream.isJournal() ? null : find(stream);
        return (journal == null ? Future.<Void>succeededFuture() : delete(journal))
                .compose(gone -> deleteCheckpoints(stream));
    }

    private Future<Void> deleteCheckpoints(StreamName stream) {
        KeeperStream journal = stream.isJournal()
                ? null
                : streams.awake.get(stream.checkpoints().value());
        return journal == null ? Future.succeededFuture() : delete(journal);
    }

    /**
     * Deletes the journals that a kill or a failure has left without their streams. Does nothing unless
     * {@code mayHaveStrayJournals} is set, which it is after a start and after a failed deletion.
     *
     * @param mayReturn true for a stream whose record can't be read. Its journal stays, because the record may be
     *     repaired
     */
    public Future<?> deleteStrays(Predicate<StreamName> mayReturn) {
        if (!streams.mayHaveStrayJournals.getAndSet(false)) {
            return Future.succeededFuture();
        }
        Stream<StreamName> withCheckpoints = streams.view().stream()
                .map(KeeperStream::name)
                .filter(StreamName::isOfCheckpoints)
                .map(StreamName::owner);
        List<Future<Void>> deletions = Stream.concat(owners().stream(), withCheckpoints)
                .filter(name -> streams.find(name) == null && !staysForNow(name, mayReturn))
                .map(name -> streams.nameLocks.<Void>run(
                        name,
                        () -> streams.find(name) == null
                                ? deleteOf(name)
                                        .onSuccess(deleted -> LOG.info(
                                                "the groups of stream '{}' are deleted, because the stream is gone",
                                                name))
                                : Future.succeededFuture()))
                .toList();
        return Future.join(deletions).onFailure(failure -> streams.mayHaveStrayJournals.set(true));
    }

    /** True if a stream may return. The next call then looks again, because the stream may yet prove to be deleted. */
    private boolean staysForNow(StreamName stream, Predicate<StreamName> mayReturn) {
        boolean stays = mayReturn.test(stream);
        if (stays) {
            streams.mayHaveStrayJournals.set(true);
        }
        return stays;
    }

    public Future<Void> delete(KeeperStream journal) {
        return streams.nameLocks.run(
                journal.name(),
                () -> journal.isDeleted()
                        ? Future.succeededFuture()
                        : streams.remove(journal).mapEmpty());
    }
}
