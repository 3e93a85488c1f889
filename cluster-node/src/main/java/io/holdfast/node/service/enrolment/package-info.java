/** Admits invited members, and keeps certificates and revocations current. */
@NullMarked
package io.holdfast.node.service.enrolment;

import org.jspecify.annotations.NullMarked;
