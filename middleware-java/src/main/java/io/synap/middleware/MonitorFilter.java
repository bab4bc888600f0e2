package io.synap.middleware;

import jakarta.servlet.AsyncContext;
import jakarta.servlet.AsyncEvent;
import jakarta.servlet.AsyncListener;
import jakarta.servlet.DispatcherType;
import jakarta.servlet.Filter;
import jakarta.servlet.FilterChain;
import jakarta.servlet.ServletException;
import jakarta.servlet.ServletInputStream;
import jakarta.servlet.ServletRequest;
import jakarta.servlet.ServletResponse;
import jakarta.servlet.http.HttpServletMapping;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletRequestWrapper;
import jakarta.servlet.http.HttpServletResponse;
import jakarta.servlet.http.MappingMatch;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Records the requests of Jakarta servlets. Thread-safe. Register it first, for all paths and with support for asynchronous
 * requests. It does not close the monitor.
 */
public final class MonitorFilter implements Filter {
    private static final String ATTRIBUTE = MonitoredRequest.class.getName();
    private static final String SPRING_PATTERN = "org.springframework.web.servlet.HandlerMapping.bestMatchingPattern";

    private final RequestMonitor monitor;

    public MonitorFilter(RequestMonitor monitor) {
        this.monitor = monitor;
    }

    /** Returns the monitoring state of a request; empty if the request is not recorded. */
    public static Optional<MonitoredRequest> of(ServletRequest request) {
        return request.getAttribute(ATTRIBUTE) instanceof MonitoredRequest monitored
                ? Optional.of(monitored)
                : Optional.empty();
    }

    @Override
    public void doFilter(ServletRequest request, ServletResponse response, FilterChain chain)
            throws IOException, ServletException {
        Watched watched = watch(request, response);
        if (watched == null) {
            chain.doFilter(request, response);
            return;
        }
        boolean threw = true;
        try {
            chain.doFilter(watched, watched.response);
            threw = false;
        } finally {
            watched.onChainReturned(threw);
        }
    }

    private @Nullable Watched watch(ServletRequest request, ServletResponse response) {
        if (request.getDispatcherType() != DispatcherType.REQUEST
                || !(request instanceof HttpServletRequest http
                        && response instanceof HttpServletResponse servletResponse)) {
            return null;
        }
        MonitoredRequest monitored = monitor.begin(http.getMethod(), http.getRequestURI(), () -> head(http));
        if (monitored == null) {
            return null;
        }
        request.setAttribute(ATTRIBUTE, monitored);
        return new Watched(http, new CapturingServletResponse(servletResponse, monitored.responseBody), monitored);
    }

    private static MonitoredRequest.Head head(HttpServletRequest request) {
        List<Map.Entry<String, String>> headers = new ArrayList<>();
        for (String name : Collections.list(request.getHeaderNames())) {
            Collections.list(request.getHeaders(name)).forEach(value -> headers.add(Map.entry(name, value)));
        }
        return new MonitoredRequest.Head(request.getQueryString(), headers, request.getRemoteAddr());
    }

    /**
     * A request wrapper that captures the body, and records the request when the filter chain or its asynchronous
     * processing ends.
     */
    private static final class Watched extends HttpServletRequestWrapper implements AsyncListener {
        private final CapturingServletResponse response;
        private final MonitoredRequest monitored;
        // The path mapping is saved up front, because a dispatch changes the request's values.
        private final String contextPath;
        private final String mappedEndpoint;
        private final String servletPath;
        private @Nullable CapturingServletInput input;
        private @Nullable BufferedReader reader;
        private volatile boolean isAsync;
        private volatile boolean failed;

        Watched(HttpServletRequest request, CapturingServletResponse response, MonitoredRequest monitored) {
            super(request);
            this.response = response;
            this.monitored = monitored;
            HttpServletMapping mapping = request.getHttpServletMapping();
            MappingMatch match = mapping.getMappingMatch();
            contextPath = request.getContextPath();
            servletPath = match == MappingMatch.PATH ? request.getServletPath() : "";
            mappedEndpoint = match == null || match == MappingMatch.DEFAULT
                    ? MonitoredRequest.UNMATCHED
                    : contextPath + (mapping.getPattern().startsWith("/") ? "" : "/") + mapping.getPattern();
        }

        @Override
        public synchronized ServletInputStream getInputStream() throws IOException {
            if (input == null) {
                input = new CapturingServletInput(
                        super.getInputStream(), monitored.requestBody, response::onClientDisconnect);
            }
            return input;
        }

        @Override
        @SuppressWarnings(
                "JdkObsolete") // Passing the charset by name throws the UnsupportedEncodingException that servlets
        // expect.
        public synchronized BufferedReader getReader() throws IOException {
            if (reader == null) {
                String charset = Objects.toString(getCharacterEncoding(), "ISO-8859-1");
                reader = new BufferedReader(new InputStreamReader(getInputStream(), charset));
            }
            return reader;
        }

        /**
         * Passes the wrappers explicitly, because the container would otherwise give the application the unwrapped
         * response.
         */
        @Override
        public AsyncContext startAsync() {
            return startAsync(this, response);
        }

        @Override
        public AsyncContext startAsync(ServletRequest request, ServletResponse servletResponse) {
            return listenTo(super.startAsync(request, servletResponse));
        }

        private AsyncContext listenTo(AsyncContext async) {
            if (!isAsync) {
                isAsync = true;
                async.addListener(this);
            }
            return async;
        }

        void onChainReturned(boolean threw) {
            failed |= threw;
            if (!isAsync && isAsyncStarted()) {
                listenTo(getAsyncContext());
            } else if (!isAsync) {
                monitored.end(this::outcome);
            }
        }

        @Override
        public void onStartAsync(AsyncEvent event) {
            event.getAsyncContext().addListener(this);
        }

        @Override
        public void onError(AsyncEvent event) {
            if (event.getThrowable() instanceof IOException) {
                response.onClientDisconnect();
            }
            failed = true;
        }

        @Override
        public void onTimeout(AsyncEvent event) {
            // The application or the container sets the status, and onComplete follows.
        }

        @Override
        public void onComplete(AsyncEvent event) {
            monitored.end(this::outcome);
        }

        private synchronized MonitoredRequest.Outcome outcome() {
            long contentLength = monitored.contentLength();
            long read = monitored.requestBody.bytes();
            boolean isEmpty = contentLength < 0 && read == 0 && getHeader("transfer-encoding") == null;
            // The second argument says whether the application has read the whole body.
            monitored.requestBody.end(read, read == contentLength || isEmpty || (input != null && input.hasEnded()));
            int status = response.end(failed, getMethod().equals("HEAD"));
            String endpoint = getAttribute(SPRING_PATTERN) instanceof String pattern
                    ? contextPath + servletPath + pattern
                    : mappedEndpoint;
            return new MonitoredRequest.Outcome(endpoint, status, response::headers);
        }
    }
}
