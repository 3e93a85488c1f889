/** The {@code Bucket} of Azure Blob Storage; start at {@code AzureBucketFactory}. */
@NullMarked
package io.holdfast.azure;

import org.jspecify.annotations.NullMarked;
