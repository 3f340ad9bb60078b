/** Runs that measure one server: its start, single appends, access control, and two builds in turns. */
@NullMarked
@CheckReturnValue
package dev.tidemark.loadtest.compare.server;

import com.google.errorprone.annotations.CheckReturnValue;
import org.jspecify.annotations.NullMarked;
