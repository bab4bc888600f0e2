package io.synap.junit;

import io.synap.client.SynapClient;
import java.io.IOException;
import java.util.stream.Stream;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolver;
import org.junit.platform.commons.support.AnnotationSupport;

/**
 * Implements {@link SynapTest}. A server belongs to the context that first asks for it, and child contexts inherit it.
 * Thread-safe. It closes servers in callbacks, because JUnit 5 and 6 differ in which stored values they close.
 */
final class SynapExtension implements ParameterResolver, AfterEachCallback, AfterAllCallback {
    private static final ExtensionContext.Namespace NAMESPACE = ExtensionContext.Namespace.create(SynapExtension.class);
    private static final String SPRING_EXTENSION = "org.springframework.test.context.junit.jupiter.SpringExtension";

    @Override
    public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
        Class<?> type = parameter.getParameter().getType();
        return (type == SynapClient.class || type == SynapTestServer.class)
                && !(usesSpring(context) && SpringTestSupport.isAutowired(parameter, context));
    }

    @Override
    public Object resolveParameter(ParameterContext parameter, ExtensionContext context) {
        SynapTestServer server = usesSpring(context) ? SpringTestSupport.server(context) : server(context);
        return parameter.getParameter().getType() == SynapClient.class ? server.client() : server;
    }

    private synchronized SynapTestServer server(ExtensionContext context) {
        SynapTest annotation = annotation(context);
        SynapTestServer server = context.getStore(NAMESPACE).get(annotation, SynapTestServer.class);
        if (server == null) {
            server = SynapTestServer.start(annotation.settings());
            context.getStore(NAMESPACE).put(annotation, server);
        }
        return server;
    }

    @Override
    public void afterEach(ExtensionContext context) throws IOException {
        closeOwnServer(context);
    }

    @Override
    public void afterAll(ExtensionContext context) throws IOException {
        closeOwnServer(context);
    }

    private static void closeOwnServer(ExtensionContext context) throws IOException {
        SynapTestServer server = context.getStore(NAMESPACE).remove(annotation(context), SynapTestServer.class);
        if (server != null) {
            server.close();
        }
    }

    private static SynapTest annotation(ExtensionContext context) {
        return testClasses(context)
                .flatMap(type -> AnnotationSupport.findAnnotation(type, SynapTest.class).stream())
                .findFirst()
                .orElseThrow();
    }

    private static boolean usesSpring(ExtensionContext context) {
        return testClasses(context)
                .flatMap(type -> AnnotationSupport.findRepeatableAnnotations(type, ExtendWith.class).stream())
                .flatMap(extensions -> Stream.of(extensions.value()))
                .anyMatch(extension -> extension.getName().equals(SPRING_EXTENSION));
    }

    /** The test class, and then the classes in which it is nested. */
    private static Stream<Class<?>> testClasses(ExtensionContext context) {
        return Stream.concat(
                context.getTestClass().stream(), context.getParent().stream().flatMap(SynapExtension::testClasses));
    }
}
