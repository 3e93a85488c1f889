/** Issuing certificates, and authorising calls: signatures, storage tickets, epoch checks. */
@NullMarked
package io.holdfast.transport.auth;

import org.jspecify.annotations.NullMarked;
