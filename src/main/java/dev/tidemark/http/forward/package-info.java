/** Requests that a node of a cluster passes on to the owner of their stream. */
@NullMarked
@CheckReturnValue
package dev.tidemark.http.forward;

import com.google.errorprone.annotations.CheckReturnValue;
import org.jspecify.annotations.NullMarked;
