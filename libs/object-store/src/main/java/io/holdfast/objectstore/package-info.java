/**
 * The S3 implementation of {@code Bucket}, and the only user of the AWS SDK. A store loads {@code S3BucketFactory} as a service on
 * first use, so a server without a bucket loads none of it.
 */
@NullMarked
package io.holdfast.objectstore;

import org.jspecify.annotations.NullMarked;
