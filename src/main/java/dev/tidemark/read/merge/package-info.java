/**
 * Tails, ranges and single events, merged from memory, live log and archive. Begin with {@code MergeRead}.
 *
 * <p><b>Words.</b> A <i>scan</i> is a range read that is fetched page by page. It ends where the stream ended when the
 * scan began. A <i>read lane</i> is a queue that limits the memory of reads from one source.
 *
 * <p><b>A restart may repeat a gap</b>, because the archive only appends. It records a loss at the loss's end, after
 * any surviving events, and a reader that passes the record gets the whole gap. The next process doesn't list an
 * archived loss. So a reader that got the first part from the old list gets that part again.
 *
 * <p><b>A range may end inside a gap whose record lies far ahead.</b> {@code LossIndex} finds such records once for
 * each stream. It skips the parts in which the archive's totals count no loss. Events of other stripes can also move W
 * into a loss before that loss is archived. So the fold looks ahead for holes when it reads from Redis, and reports
 * them to the owner first. While a stream can't open, its record supplies these losses.
 */
@NullMarked
@CheckReturnValue
package dev.tidemark.read.merge;

import com.google.errorprone.annotations.CheckReturnValue;
import org.jspecify.annotations.NullMarked;
