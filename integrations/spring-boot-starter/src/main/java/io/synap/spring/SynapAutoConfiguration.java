package io.synap.spring;

import io.micrometer.core.instrument.MeterRegistry;
import io.synap.client.ClientOptions;
import io.synap.client.SynapClient;
import io.synap.client.metrics.MicrometerObserver;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnExpression;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingClass;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

/** Declares the starter's beans. Stateless. An application's own {@link SynapClient} bean replaces the one here. */
@AutoConfiguration
@EnableConfigurationProperties(SynapProperties.class)
public final class SynapAutoConfiguration {
    private static final String HEALTH_ENABLED =
            "${management.health.synap.enabled:${management.health.defaults.enabled:true}}";

    @Bean
    @ConditionalOnMissingBean
    SynapClient synapClient(SynapProperties properties, ObjectProvider<SynapClientCustomizer> customizers) {
        ClientOptions options = properties.toOptions();
        customizers.orderedStream().forEach(customizer -> customizer.customize(options));
        return SynapClient.connect(options);
    }

    @Bean
    SynapCodecs synapCodecs(BeanFactory beans) {
        return new SynapCodecs(beans);
    }

    @Bean
    SynapJobs synapJobs(SynapClient client, SynapCodecs codecs) {
        return new SynapJobs(client, codecs);
    }

    @Bean
    SynapListeners synapListeners(
            ConfigurableListableBeanFactory beans, SynapClient client, SynapCodecs codecs, SynapProperties properties) {
        return new SynapListeners(
                new ListenerScanner(beans, client, codecs, properties.listener().grace()), properties.listener());
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(MeterRegistry.class)
    static final class Metrics {
        @Bean
        SynapClientCustomizer synapMetricsCustomizer(ObjectProvider<MeterRegistry> registries) {
            return options -> registries.ifUnique(registry -> options.observer(new MicrometerObserver(registry)));
        }
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(org.springframework.boot.actuate.health.HealthIndicator.class)
    @ConditionalOnExpression(HEALTH_ENABLED)
    static final class Boot3Health {
        @Bean
        @ConditionalOnMissingBean(name = "synapHealthIndicator")
        org.springframework.boot.actuate.health.HealthIndicator synapHealthIndicator(
                SynapClient client, SynapListeners listeners) {
            return () -> {
                SynapHealth health = SynapHealth.check(client, listeners);
                return org.springframework.boot.actuate.health.Health.status(health.status())
                        .withDetails(health.details())
                        .build();
            };
        }
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(org.springframework.boot.health.contributor.HealthIndicator.class)
    @ConditionalOnMissingClass("org.springframework.boot.actuate.health.HealthIndicator")
    @ConditionalOnExpression(HEALTH_ENABLED)
    static final class Boot4Health {
        @Bean
        @ConditionalOnMissingBean(name = "synapHealthIndicator")
        org.springframework.boot.health.contributor.HealthIndicator synapHealthIndicator(
                SynapClient client, SynapListeners listeners) {
            return () -> {
                SynapHealth health = SynapHealth.check(client, listeners);
                return org.springframework.boot.health.contributor.Health.status(health.status())
                        .withDetails(health.details())
                        .build();
            };
        }
    }
}
