package io.synap.middleware;

import static org.assertj.core.api.Assertions.assertThat;

import jakarta.servlet.AsyncContext;
import jakarta.servlet.DispatcherType;
import jakarta.servlet.FilterRegistration;
import jakarta.servlet.ServletContext;
import jakarta.servlet.ServletRegistration;
import jakarta.servlet.http.HttpServlet;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.EnumSet;
import java.util.logging.Logger;
import org.apache.catalina.LifecycleException;
import org.apache.catalina.startup.Tomcat;
import org.apache.tomcat.util.modeler.Registry;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class MonitorFilterTest extends MiddlewareContract {
    private static final Logger TOMCAT_LOG = Logger.getLogger("org.apache");

    @TempDir
    private static Path folder;

    private final Tomcat tomcat = new Tomcat();

    @Override
    int start(RequestMonitor monitor) throws LifecycleException {
        TOMCAT_LOG.setUseParentHandlers(false);
        Registry.disableRegistry();
        tomcat.setBaseDir(folder.toString());
        tomcat.setPort(0);
        tomcat.getConnector().setProperty("address", "127.0.0.1");
        tomcat.addContext("", null).addServletContainerInitializer((_, context) -> register(context, monitor), null);
        tomcat.start();
        return tomcat.getConnector().getLocalPort();
    }

    private void register(ServletContext context, RequestMonitor monitor) {
        FilterRegistration.Dynamic filter = context.addFilter("synap", new MonitorFilter(monitor));
        filter.setAsyncSupported(true);
        filter.addMappingForUrlPatterns(EnumSet.allOf(DispatcherType.class), false, "/*");
        ServletRegistration.Dynamic servlet = context.addServlet("shop", new Shop());
        servlet.setAsyncSupported(true);
        servlet.addMapping("/", "/users/*", "/echo", "/fail", "/stream", "/later", "/spring/*");
    }

    private final class Shop extends HttpServlet {
        @Override
        protected void service(HttpServletRequest request, HttpServletResponse response) throws IOException {
            switch (request.getServletPath()) {
                case "/users" -> {
                    MonitoredRequest own = MonitorFilter.of(request).orElseThrow();
                    own.setUser("ann");
                    response.getWriter().print(own.correlationId());
                }
                case "/echo" -> {
                    response.addHeader("Set-Cookie", "a=hidden");
                    request.getInputStream().transferTo(response.getOutputStream());
                }
                case "/fail" -> throw new IllegalStateException("on purpose");
                case "/stream" -> stream(request.startAsync());
                case "/later" -> request.startAsync().dispatch("/" + request.getQueryString());
                case "/spring" ->
                    request.setAttribute("org.springframework.web.servlet.HandlerMapping.bestMatchingPattern", "/{id}");
                case "/never" -> request.startAsync().setTimeout(1);
                default -> response.sendError(404);
            }
        }

        private void stream(AsyncContext async) throws IOException {
            PrintWriter out = async.getResponse().getWriter();
            out.append("one").flush();
            continuations.add(() -> {
                out.print("two");
                async.complete();
            });
        }
    }

    @AfterAll
    void stop() throws LifecycleException {
        tomcat.stop();
        tomcat.destroy();
    }

    @Test
    void recordedEndpointIsServletMappingOrSpringRoute() throws Exception {
        assertThat(recorded("/users/7")).isEqualTo("200 /users/*");
        assertThat(recorded("/spring/7")).isEqualTo("200 /spring/{id}");
    }

    @Test
    void asyncServletRequestIsRecordedOnceWithItsFinalHttpStatus() throws Exception {
        assertThat(recorded("/later?users/7")).isEqualTo("200 /later");
        assertThat(recorded("/later?fail")).isEqualTo("500 /later");
        assertThat(recorded("/later?never")).isEqualTo("500 /later");
    }
}
