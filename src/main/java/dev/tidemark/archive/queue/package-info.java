/**
 * Reads and writes the excerpts of roll files, mostly through Chronicle Queue, which the comments call the queue
 * library. Also guards against the library's behaviour on damaged files and full disks. Begin with {@code OpenQueue}
 * and {@code ExcerptReader}.
 */
@NullMarked
@CheckReturnValue
package dev.tidemark.archive.queue;

import com.google.errorprone.annotations.CheckReturnValue;
import org.jspecify.annotations.NullMarked;
