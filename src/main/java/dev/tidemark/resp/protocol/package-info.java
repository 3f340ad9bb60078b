/** The protocol of Redis clients, RESP2 and RESP3: requests in, replies out. */
@NullMarked
@CheckReturnValue
package dev.tidemark.resp.protocol;

import com.google.errorprone.annotations.CheckReturnValue;
import org.jspecify.annotations.NullMarked;
