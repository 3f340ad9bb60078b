/** One request with its response, and the connection that carries them. */
@NullMarked
@CheckReturnValue
package dev.tidemark.http.exchange;

import com.google.errorprone.annotations.CheckReturnValue;
import org.jspecify.annotations.NullMarked;
