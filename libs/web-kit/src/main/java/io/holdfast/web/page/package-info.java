/** What the console and the portal serve pages with: server, authentication filter, assets, formatting. */
@NullMarked
package io.holdfast.web.page;

import org.jspecify.annotations.NullMarked;
