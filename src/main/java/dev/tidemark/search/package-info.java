/** Reads with a filter, and counts by time, on top of plain reads. So they work for every kind of stream. */
@NullMarked
@CheckReturnValue
package dev.tidemark.search;

import com.google.errorprone.annotations.CheckReturnValue;
import org.jspecify.annotations.NullMarked;
