/** The commands {@code append} and {@code import}, which send lines of input to a stream in batches. */
@NullMarked
@CheckReturnValue
package dev.tidemark.cli.append;

import com.google.errorprone.annotations.CheckReturnValue;
import org.jspecify.annotations.NullMarked;
