/** Consumer groups: their routes, and the JSON of their requests and responses. */
@NullMarked
@CheckReturnValue
package dev.tidemark.http.group;

import com.google.errorprone.annotations.CheckReturnValue;
import org.jspecify.annotations.NullMarked;
