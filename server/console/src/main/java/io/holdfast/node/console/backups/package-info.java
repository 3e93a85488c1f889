/** Pages for jobs and clients. Controllers fetch data, model records derive the text, and templates render it. */
@NullMarked
package io.holdfast.node.console.backups;

import org.jspecify.annotations.NullMarked;
