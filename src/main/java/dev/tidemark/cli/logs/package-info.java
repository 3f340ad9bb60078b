/** Reads a log file that another program writes and rotates, each line once, also across restarts. */
@NullMarked
@CheckReturnValue
package dev.tidemark.cli.logs;

import com.google.errorprone.annotations.CheckReturnValue;
import org.jspecify.annotations.NullMarked;
