/** The view of a stream that every package may use: its snapshots, and the interfaces for appending and folding. */
@NullMarked
@CheckReturnValue
package dev.tidemark.stream;

import com.google.errorprone.annotations.CheckReturnValue;
import org.jspecify.annotations.NullMarked;
