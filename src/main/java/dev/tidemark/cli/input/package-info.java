/** Turns files and pipes in their usual encodings and packings into lines of UTF-8. */
@NullMarked
@CheckReturnValue
package dev.tidemark.cli.input;

import com.google.errorprone.annotations.CheckReturnValue;
import org.jspecify.annotations.NullMarked;
