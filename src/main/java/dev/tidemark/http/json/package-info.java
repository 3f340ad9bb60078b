/** Responses in JSON. */
@NullMarked
@CheckReturnValue
package dev.tidemark.http.json;

import com.google.errorprone.annotations.CheckReturnValue;
import org.jspecify.annotations.NullMarked;
