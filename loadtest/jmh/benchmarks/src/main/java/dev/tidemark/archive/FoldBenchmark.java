package dev.tidemark.archive;

import dev.tidemark.archive.store.StreamArchive;
import dev.tidemark.benchmark.Payloads;
import dev.tidemark.benchmark.TemporaryDirectory;
import dev.tidemark.event.ContentType;
import dev.tidemark.event.Event;
import dev.tidemark.event.Limits;
import dev.tidemark.event.chunk.ChunkBuilder;
import dev.tidemark.event.id.Position;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Level;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.TearDown;

/** The archive's part of a fold, for a stream whose files were closed to make room for those of other streams. */
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.NANOSECONDS)
@State(Scope.Benchmark)
public class FoldBenchmark {
    /** Daily files in the folder. */
    @Param({"1", "365"})
    int files;

    private TemporaryDirectory directory;
    private Archive archive;
    private StreamArchive stream;
    private int folded;

    @Setup(Level.Trial)
    public void fill() {
        directory = new TemporaryDirectory();
        new StreamRecords(directory.path()).create(SampleArchive.RECORD);
        archive = new Archive(directory.path(), Limits.DEFAULT);
        stream = archive.stream(SampleArchive.RECORD);
        while (folded < files) {
            Position unused = oneEvent();
        }
    }

    /** Opens the files, folds an event and closes them. The first events each begin a day, and all others go to the last day. */
    @Benchmark
    public Position oneEvent() {
        long day = Math.min(folded, files - 1);
        Position id = new Position(SampleArchive.START_MS + day * SampleArchive.DAY_MS + folded, 0);
        ChunkBuilder chunk = new ChunkBuilder(SampleArchive.GENERATION, 0);
        chunk.add(new Event(id, id, folded + 1, Event.NO_TIME, false, ContentType.JSON, null, Payloads.event(folded)));
        folded++;
        Position before = stream.verify();
        stream.append(List.of(chunk.seal().slice()));
        stream.force();
        stream.publish(id);
        if (!stream.closeUnlessBusy()) {
            throw new IllegalStateException("the archive's files are still in use");
        }
        return before;
    }

    @TearDown(Level.Trial)
    public void remove() {
        archive.close();
        directory.close();
    }
}
