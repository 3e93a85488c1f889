/**
 * What a store needs of object storage: the port {@code Bucket}, and the settings that lead to one. The adapter
 * for S3 is in the module {@code object-store}; {@code folder.BucketPackBackend} is what keeps packs there.
 */
@NullMarked
package io.holdfast.chunk.bucket;

import org.jspecify.annotations.NullMarked;
