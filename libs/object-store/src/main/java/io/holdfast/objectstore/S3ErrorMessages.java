package io.holdfast.objectstore;

import io.holdfast.chunk.bucket.BucketSettings;
import java.io.InterruptedIOException;
import java.net.ConnectException;
import java.net.UnknownHostException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.nio.file.NoSuchFileException;
import java.security.cert.CertificateException;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLPeerUnverifiedException;
import software.amazon.awssdk.awscore.exception.AwsServiceException;
import software.amazon.awssdk.core.exception.ApiCallAttemptTimeoutException;
import software.amazon.awssdk.services.sts.model.StsException;

/**
 * Explains why an S3 call has failed, and what to check. Quotes only the status and error code of a response:
 * the rest may hold the key's id or a token, and changes from one try to the next.
 */
final class S3ErrorMessages {
    private S3ErrorMessages() {}

    /** The result omits the file's name. */
    static String explainFileError(Exception e) {
        return switch (e) {
            case NoSuchFileException _ -> "there is no such file";
            case AccessDeniedException _ -> "user " + System.getProperty("user.name") + " may not read it";
            default -> String.valueOf(e.getMessage());
        };
    }

    static String errorCode(AwsServiceException e) {
        String code = e.awsErrorDetails() == null ? null : e.awsErrorDetails().errorCode();
        return code != null && code.matches("[A-Za-z0-9.]{1,60}") ? code : "";
    }

    /** @param permission the IAM permission that the call needs */
    static String explain(RuntimeException e, BucketSettings settings, String permission) {
        String server = settings.endpoint().map(Object::toString).orElse("Amazon S3 in " + settings.region());
        if (e instanceof StsException answer) {
            return "STS gives this machine no key; check the role and its trust policy (%d %s)"
                    .formatted(answer.statusCode(), errorCode(answer));
        }
        if (settings.credentials().isEmpty()
                && AmbientCredentials.usesWebIdentity()
                && !(e instanceof AwsServiceException)) {
            if (e.getCause() instanceof FileSystemException token) {
                return "the web identity token %s cannot be read: %s"
                        .formatted(token.getFile(), explainFileError(token));
            }
            server += " or STS";
        }
        if (e instanceof AwsServiceException answer) {
            String status = (answer.statusCode() + " " + errorCode(answer)).strip();
            return explainResponse(answer, server, settings, permission) + " (" + status + ")";
        }
        for (Throwable cause = e; cause != null; cause = cause.getCause()) {
            String why = switch (cause) {
                case AccessKeyFile.Unreadable _ -> cause.getMessage();
                case UnknownHostException _ -> "no host has the name of " + server;
                case ConnectException _ -> "nothing answers at " + server;
                case InterruptedIOException _, ApiCallAttemptTimeoutException _ -> server + " does not answer in time";
                case SSLException tls
                when isUntrusted(tls) ->
                    "the certificate of %s is not trusted, has expired, or is for another name; --ca adds a private CA"
                            .formatted(server);
                case SSLException _ -> "TLS with " + server + " fails; perhaps it speaks http";
                default -> null;
            };
            if (why != null) {
                return why;
            }
        }
        return String.valueOf(e.getMessage()).contains("Unable to load credentials")
                ? "this machine has no access key of its own; name a file with --credentials"
                : "the connection to " + server + " breaks, or its answer is not S3";
    }

    private static boolean isUntrusted(Throwable e) {
        return e instanceof CertificateException
                || e instanceof SSLPeerUnverifiedException
                || e.getCause() != null && isUntrusted(e.getCause());
    }

    private static String explainResponse(
            AwsServiceException answer, String server, BucketSettings settings, String permission) {
        String key = settings.credentials().map(f -> "the key in " + f).orElse("this machine's key");
        return switch (errorCode(answer)) {
            case "NoSuchBucket" ->
                server + " has no bucket " + settings.location().bucket();
            case "InvalidAccessKeyId" -> server + " does not know " + key;
            case "SignatureDoesNotMatch" -> "the secret of " + key + " is wrong";
            case "ExpiredToken", "InvalidToken", "InvalidTokenId", "TokenRefreshRequired" ->
                key + " has expired, or its token is wrong";
            case "AccessDenied" -> key + " is refused; it needs the permission " + permission;
            case "RequestTimeTooSkewed" -> "the clocks of this machine and of " + server + " differ";
            case "PermanentRedirect", "AuthorizationHeaderMalformed", "InvalidRegion" ->
                "the bucket is not in region " + settings.region() + "; --region names another";
            case "InvalidObjectState" -> "the object is in an archive class, which must be thawed";
            case "BadDigest" -> "the bytes were changed on their way to " + server;
            case "QuotaExceeded", "XMinioStorageFull" -> server + " has no free space";
            default ->
                answer.isThrottlingException()
                        ? server + " asks for fewer requests"
                        : server + (answer.statusCode() >= 500 ? " fails" : " refuses");
        };
    }
}
