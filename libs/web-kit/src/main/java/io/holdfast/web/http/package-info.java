/** Limits on connections, handshakes and requests, for every HTTP port. */
@NullMarked
package io.holdfast.web.http;

import org.jspecify.annotations.NullMarked;
