/** The one reader of the text that people send: its encoding, its lines, and its format if that is another than expected. */
@NullMarked
@CheckReturnValue
package dev.tidemark.event.text;

import com.google.errorprone.annotations.CheckReturnValue;
import org.jspecify.annotations.NullMarked;
