package dev.tidemark.livelog.process;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The files in which our own Redis keeps the live log, seen from outside. Redis exits when these files can't be written. All calls block.
 *
 * @param directory the directory of the files
 * @param maxmemory the limit of Redis's memory; 0 for none
 * @param rewriter asks Redis to rewrite its files
 */
public record AppendOnlyFile(Path directory, long maxmemory, Runnable rewriter) {
    private static final Logger LOG = LoggerFactory.getLogger(AppendOnlyFile.class);
    /**
     * Bytes that Redis may need on its disk besides what is appended. Now and then Redis writes its data to a new file, and removes the old
     * one only after that.
     */
    public long rewriteBytes() throws IOException {
        long written = 0;
        long rewritten = 0;
        try (Stream<Path> files = Files.walk(directory)) {
            for (Path file : (Iterable<Path>) files::iterator) {
                String name = String.valueOf(file.getFileName());
                if (name.startsWith("temp-rewriteaof-")) {
                    rewritten += file.toFile().length();
                } else if (name.contains(".aof")) {
                    written += file.toFile().length();
                }
            }
        } catch (UncheckedIOException e) {
            throw e.getCause();
        }
        return Math.max(0, Math.min(written, maxmemory == 0 ? written : maxmemory) - rewritten);
    }

    /** Makes Redis rewrite its files, because they still hold trimmed events. By itself Redis does that only when the files grow. */
    public void shrink() {
        LOG.debug("Redis is asked to write its files anew, since the disk is nearly full");
        rewriter.run();
    }
}
