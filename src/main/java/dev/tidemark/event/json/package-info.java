/** The check of JSON text, and the reader of envelopes. */
@NullMarked
@CheckReturnValue
package dev.tidemark.event.json;

import com.google.errorprone.annotations.CheckReturnValue;
import org.jspecify.annotations.NullMarked;
