package io.synap.junit;

import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.platform.commons.support.AnnotationSupport;
import org.springframework.beans.factory.support.DefaultSingletonBeanRegistry;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.Ordered;
import org.springframework.core.env.MapPropertySource;
import org.springframework.test.annotation.DirtiesContext;
import org.springframework.test.context.ContextConfigurationAttributes;
import org.springframework.test.context.ContextCustomizer;
import org.springframework.test.context.ContextCustomizerFactory;
import org.springframework.test.context.MergedContextConfiguration;
import org.springframework.test.context.TestContext;
import org.springframework.test.context.TestContextAnnotationUtils;
import org.springframework.test.context.TestExecutionListener;
import org.springframework.test.context.junit.jupiter.SpringExtension;

/**
 * Gives the Spring context of a {@link SynapTest} class its own server, and closes both after the class. Spring finds this
 * class in {@code spring.factories}; without Spring it is never loaded. Stateless.
 */
final class SpringTestSupport implements ContextCustomizerFactory, TestExecutionListener, Ordered {
    private static final String BEAN_NAME = "synapTestServer";

    static SynapTestServer server(ExtensionContext context) {
        return SpringExtension.getApplicationContext(context).getBean(BEAN_NAME, SynapTestServer.class);
    }

    static boolean isAutowired(ParameterContext parameter, ExtensionContext context) {
        return new SpringExtension().supportsParameter(parameter, context);
    }

    @Override
    public @Nullable ContextCustomizer createContextCustomizer(
            Class<?> testClass, List<ContextConfigurationAttributes> attributes) {
        var found = TestContextAnnotationUtils.findAnnotationDescriptor(testClass, SynapTest.class);
        return found == null ? null : new ServerCustomizer(owner(testClass), found.getAnnotation());
    }

    /** Spring's context cache would otherwise keep up to 32 servers running. */
    @Override
    public void afterTestClass(TestContext context) {
        Class<?> testClass = context.getTestClass();
        if (isAnnotated(testClass)) {
            context.markApplicationContextDirty(DirtiesContext.HierarchyMode.EXHAUSTIVE);
        }
    }

    /** Listeners run in reverse order after a class, and the others may need the context. */
    @Override
    public int getOrder() {
        return HIGHEST_PRECEDENCE;
    }

    /** A nested class shares the context of its enclosing class, unless it has its own annotation. */
    private static Class<?> owner(Class<?> testClass) {
        Class<?> enclosing = testClass.getEnclosingClass();
        return enclosing == null || isAnnotated(testClass) ? testClass : owner(enclosing);
    }

    private static boolean isAnnotated(Class<?> testClass) {
        return AnnotationSupport.isAnnotated(testClass, SynapTest.class);
    }

    /** The components are part of the key of the context cache, so test classes do not share a server. */
    private record ServerCustomizer(Class<?> owner, SynapTest annotation) implements ContextCustomizer {
        @Override
        public void customizeContext(ConfigurableApplicationContext context, MergedContextConfiguration configuration) {
            var beans = (DefaultSingletonBeanRegistry) context.getBeanFactory();
            SynapTestServer server = SynapTestServer.start(annotation.settings());
            beans.registerSingleton(BEAN_NAME, server);
            // The first bean is destroyed last, so the application's workers stop before the server.
            beans.registerDisposableBean(BEAN_NAME, server::close);
            Map<String, Object> properties = Map.of(
                    "synap.endpoints",
                    server.endpoint(),
                    "local.synap.host",
                    server.host(),
                    "local.synap.resp-port",
                    server.respPort());
            context.getEnvironment().getPropertySources().addFirst(new MapPropertySource(BEAN_NAME, properties));
        }
    }
}
