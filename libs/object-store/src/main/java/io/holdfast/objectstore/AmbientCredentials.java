package io.holdfast.objectstore;

import io.holdfast.chunk.bucket.AccessKeySource;
import software.amazon.awssdk.auth.credentials.AwsCredentialsProvider;
import software.amazon.awssdk.auth.credentials.DefaultCredentialsProvider;
import software.amazon.awssdk.auth.credentials.ProfileCredentialsProvider;
import software.amazon.awssdk.auth.credentials.WebIdentityTokenFileCredentialsProvider;
import software.amazon.awssdk.core.SdkSystemSetting;

/** The access key of a store that has no key file, found in the order of the SDK's default chain. */
final class AmbientCredentials {
    private AmbientCredentials() {}

    /** A web identity gets no fallback: if STS refused it, the default chain would silently use the machine's role. */
    static AwsCredentialsProvider provider() {
        return usesWebIdentity()
                ? WebIdentityTokenFileCredentialsProvider.create()
                : DefaultCredentialsProvider.builder().build();
    }

    /** Where {@link #provider} finds the key, if anywhere. */
    static AccessKeySource source() {
        if (isInEnvironment()) {
            return AccessKeySource.ENVIRONMENT;
        }
        if (usesWebIdentity()) {
            return AccessKeySource.WEB_IDENTITY;
        }
        if (isInProfile()) {
            return AccessKeySource.PROFILE;
        }
        return isSet(SdkSystemSetting.AWS_CONTAINER_CREDENTIALS_RELATIVE_URI)
                        || isSet(SdkSystemSetting.AWS_CONTAINER_CREDENTIALS_FULL_URI)
                ? AccessKeySource.CONTAINER
                : AccessKeySource.INSTANCE;
    }

    static boolean usesWebIdentity() {
        return !isInEnvironment()
                && isSet(SdkSystemSetting.AWS_WEB_IDENTITY_TOKEN_FILE)
                && isSet(SdkSystemSetting.AWS_ROLE_ARN);
    }

    private static boolean isInEnvironment() {
        return isSet(SdkSystemSetting.AWS_ACCESS_KEY_ID) && isSet(SdkSystemSetting.AWS_SECRET_ACCESS_KEY);
    }

    private static boolean isInProfile() {
        try (ProfileCredentialsProvider profile = ProfileCredentialsProvider.create()) {
            var _ = profile.resolveCredentials();
            return true;
        } catch (RuntimeException e) {
            return false;
        }
    }

    private static boolean isSet(SdkSystemSetting setting) {
        return setting.getStringValue().filter(value -> !value.isBlank()).isPresent();
    }
}
