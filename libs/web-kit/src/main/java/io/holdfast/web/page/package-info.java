/** Web infrastructure shared by the console and the portal: server, authentication filter, assets, formatting. */
@NullMarked
package io.holdfast.web.page;

import org.jspecify.annotations.NullMarked;
