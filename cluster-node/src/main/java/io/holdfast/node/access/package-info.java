/** Routing, authorization and two-person approval of API calls. Start at {@code CallPolicies}, which has a row for every call. */
@NullMarked
package io.holdfast.node.access;

import org.jspecify.annotations.NullMarked;
