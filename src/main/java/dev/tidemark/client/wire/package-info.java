/** Sends requests, reads responses and spaces out tries, for the client and the command line. Not a public API: both may change it at any time. */
@NullMarked
package dev.tidemark.client.wire;

import org.jspecify.annotations.NullMarked;
