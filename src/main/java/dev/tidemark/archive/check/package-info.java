/**
 * Verifies an archive's files. {@code ArchiveCheck} reads every excerpt, and {@code QuickCheck} reads only the start of
 * each file. Neither uses the queue library or the ordinary readers, so a check doesn't share their mistakes, writes
 * nothing, and can run on a read-only copy.
 */
@NullMarked
@CheckReturnValue
package dev.tidemark.archive.check;

import com.google.errorprone.annotations.CheckReturnValue;
import org.jspecify.annotations.NullMarked;
