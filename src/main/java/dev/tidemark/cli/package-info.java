/** The command line: its entry point, and the commands that run and manage servers, streams and groups. */
@NullMarked
@CheckReturnValue
package dev.tidemark.cli;

import com.google.errorprone.annotations.CheckReturnValue;
import org.jspecify.annotations.NullMarked;
