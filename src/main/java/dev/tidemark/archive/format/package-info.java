/**
 * The stored form of an archive: excerpts, the totals that waypoints carry, and the names and headers of roll files.
 * {@code ExcerptCodec} draws each kind of excerpt.
 *
 * <p><b>Words.</b> An <i>excerpt</i> is one record of a file, with a checksum. A <i>waypoint</i> is an excerpt with the
 * totals of everything before it. A <i>hole</i> is a run of unreadable or missing excerpts, or of missing ordinals. A
 * <i>hole marker</i> is a waypoint that stands for a hole in a copy or a rewritten file. The <i>index spacing</i> is
 * the number of excerpts from one <i>slot</i> of a file's index to the next. An archive's <i>fingerprint</i>
 * ({@code EndMark}) is the offset and header of its last excerpt, which show that the files are unchanged.
 */
@NullMarked
@CheckReturnValue
package dev.tidemark.archive.format;

import com.google.errorprone.annotations.CheckReturnValue;
import org.jspecify.annotations.NullMarked;
