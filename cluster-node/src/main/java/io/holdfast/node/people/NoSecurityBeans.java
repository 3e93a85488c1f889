package io.holdfast.node.people;

import io.micronaut.context.ApplicationContextBuilder;
import io.micronaut.context.ApplicationContextConfigurer;
import io.micronaut.context.env.PropertySource;
import java.util.Map;

/**
 * Keeps the beans of Micronaut Security out of every context of this program; Micronaut finds it as a service. {@link IdToken} uses that library
 * without them. Its filter would refuse every request, since it knows neither our certificates nor our sessions.
 */
public final class NoSecurityBeans implements ApplicationContextConfigurer {
    @Override
    public void configure(ApplicationContextBuilder builder) {
        builder.propertySources(
                PropertySource.of("no-security", Map.of("micronaut.security.enabled", false)));
    }
}
