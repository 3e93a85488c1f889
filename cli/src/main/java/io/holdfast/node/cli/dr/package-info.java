/** Commands for failover, switchover, rehearsals and the return of a site. */
@NullMarked
package io.holdfast.node.cli.dr;

import org.jspecify.annotations.NullMarked;
