/**
 * Buckets by the S3 protocol, and the one home of the AWS SDK. Nothing names this package: a store finds {@code
 * S3BucketFactory} as a service when it first needs its bucket, so a server without one loads none of it.
 */
@NullMarked
package io.holdfast.objectstore;

import org.jspecify.annotations.NullMarked;
