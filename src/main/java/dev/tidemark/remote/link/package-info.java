/** The two ends of a connection over which one node calls another. */
@NullMarked
@CheckReturnValue
package dev.tidemark.remote.link;

import com.google.errorprone.annotations.CheckReturnValue;
import org.jspecify.annotations.NullMarked;
