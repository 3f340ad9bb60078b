/** Connections of Redis clients: each client's state, and the reply that it waits for. */
@NullMarked
@CheckReturnValue
package dev.tidemark.resp.connection;

import com.google.errorprone.annotations.CheckReturnValue;
import org.jspecify.annotations.NullMarked;
