/**
 * The stored form of an archive: excerpts, the totals that waypoints carry, and the names and headers of roll files.
 * {@code ExcerptCodec} draws each kind of excerpt.
 */
@NullMarked
@CheckReturnValue
package dev.tidemark.archive.format;

import com.google.errorprone.annotations.CheckReturnValue;
import org.jspecify.annotations.NullMarked;
