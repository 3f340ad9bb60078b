/** Connections of clients, whatever their protocol: limits on their number and their memory, and certificates. */
@NullMarked
@CheckReturnValue
package dev.tidemark.edge;

import com.google.errorprone.annotations.CheckReturnValue;
import org.jspecify.annotations.NullMarked;
