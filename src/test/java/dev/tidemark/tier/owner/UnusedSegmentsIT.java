package dev.tidemark.tier.owner;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.tidemark.archive.ArchiveContract;
import dev.tidemark.archive.ArchiveFiles;
import dev.tidemark.archive.Sample;
import dev.tidemark.archive.store.StreamArchive;
import dev.tidemark.event.FakeClock;
import dev.tidemark.event.id.OrdinalRange;
import dev.tidemark.event.id.Position;
import dev.tidemark.tier.MemoryStore;
import dev.tidemark.tier.ObjectStore;
import dev.tidemark.tier.SentSegments;
import dev.tidemark.tier.StreamObjects;
import dev.tidemark.tier.segment.SegmentChain;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A segment beside a stream's copy has ten events. It may go only if the copy has them all. */
class UnusedSegmentsIT {

    @TempDir
    Path dir;

    private final ArchiveFiles files = new ArchiveFiles();
    private final MemoryStore store = new MemoryStore();

    @AfterEach
    void close() {
        files.close();
    }

    /** @param state "whole", "damaged", or "lossy" if its owner has recorded the fifth event as lost */
    private SegmentChain.Part segment(String owner, long epoch, int events, String state) throws IOException {
        StreamArchive archive = files.open(dir.resolve(owner));
        ArchiveContract.fold(archive, Sample.run(0, 1, 4));
        if (state.equals("lossy")) {
            archive.appendMissing(0, new OrdinalRange(5, 5), true, Sample.at(3, 0), Sample.at(4, 0));
        } else {
            ArchiveContract.fold(archive, Sample.run(4, 5, 1));
        }
        ArchiveContract.fold(archive, Sample.run(5, 6, events - 5));
        StreamObjects.Range range = new StreamObjects.Range(Position.ZERO, archive.watermark(), epoch);
        String name = StreamObjects.of(archive.id()).segment(range);
        byte[] bytes = state.equals("damaged")
                ? new byte[100]
                : SentSegments.sent(archive, Position.ZERO).readAllBytes();
        store.objects.put(name, bytes);
        return new SegmentChain.Part(new ObjectStore.Stored(name, bytes.length), range);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            # the copy's owner, events and state | the state of the first owner's segment | is needless
            1 | 20 | whole   | whole   | true
            2 | 20 | whole   | whole   | true
            2 | 10 | whole   | damaged | true
            2 |  9 | whole   | whole   | false
            2 | 20 | lossy   | whole   | false
            2 | 20 | lossy   | lossy   | true
            2 | 20 | lossy   | damaged | false
            2 | 20 | damaged | whole   | false
            """)
    void aSegmentStaysUnlessTheCopyHasItsEvents(long epoch, int events, String copy, String own, boolean isNeedless)
            throws IOException {
        SegmentChain.Part unused = segment("first", 1, 10, own);
        SegmentChain chain = new SegmentChain(List.of(segment("second", epoch, events, copy)), Position.ZERO);
        TierIndex index = new TierIndex();
        index.put(TierSweep.streamOf(unused), new TierIndex.Copied(chain, null));

        assertEquals(isNeedless, new UnusedSegments(store, index, null, FakeClock.atStart()).isNeedless(unused));
    }
}
