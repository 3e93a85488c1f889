/**
 * The object storage interface, {@code Bucket}, and its settings. The S3 implementation is in the module {@code object-store};
 * {@code folder.BucketPackBackend} stores packs through it.
 */
@NullMarked
package io.holdfast.chunk.bucket;

import org.jspecify.annotations.NullMarked;
