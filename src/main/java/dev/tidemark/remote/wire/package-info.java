/** The binary form of calls, of their arguments and of their results. */
@NullMarked
@CheckReturnValue
package dev.tidemark.remote.wire;

import com.google.errorprone.annotations.CheckReturnValue;
import org.jspecify.annotations.NullMarked;
