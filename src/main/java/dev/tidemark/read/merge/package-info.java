/** Tails, ranges and single events, merged from memory, live log and archive. Begin with {@code MergeRead}. */
@NullMarked
@CheckReturnValue
package dev.tidemark.read.merge;

import com.google.errorprone.annotations.CheckReturnValue;
import org.jspecify.annotations.NullMarked;
