/** Conditions on payloads: a part of JSONPath's filter expressions (RFC 9535), evaluated on the bytes. */
@NullMarked
@CheckReturnValue
package dev.tidemark.event.filter;

import com.google.errorprone.annotations.CheckReturnValue;
import org.jspecify.annotations.NullMarked;
