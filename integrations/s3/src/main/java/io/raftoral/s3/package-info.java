/**
 * An object store on Amazon S3 or a compatible server. It depends only on the AWS SDK and the
 * public workflow API.
 */
@NullMarked
package io.raftoral.s3;

import org.jspecify.annotations.NullMarked;
