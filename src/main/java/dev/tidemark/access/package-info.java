/**
 * Access control: tokens, JSON Web Tokens, and the rights that they grant.
 *
 * <p><b>Rights are checked throughout a subscription</b>, so revoking a token ends it. Each entry of the tokens file is
 * parsed alone, so one mistake locks no other user out.
 */
@NullMarked
package dev.tidemark.access;

import org.jspecify.annotations.NullMarked;
