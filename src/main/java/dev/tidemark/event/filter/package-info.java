/**
 * Conditions on payloads: a part of JSONPath's filter expressions (RFC 9535), evaluated on the bytes.
 *
 * <p><b>The code is our own.</b> Libraries for CEL, jq, JMESPath and JsonPath first build a tree for each event, which
 * takes about four times as long and leaves kilobytes of garbage. There are no regular expressions, so the cost is
 * linear.
 */
@NullMarked
@CheckReturnValue
package dev.tidemark.event.filter;

import com.google.errorprone.annotations.CheckReturnValue;
import org.jspecify.annotations.NullMarked;
