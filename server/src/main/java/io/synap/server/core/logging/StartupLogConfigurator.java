package io.synap.server.core.logging;

import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.Configurator;
import ch.qos.logback.core.spi.ContextAwareBase;
import io.synap.server.config.LoggingConfig;
import io.synap.server.config.SynapConfig;

/**
 * Configures logging with the defaults until {@link LoggingSetup#start} is called. Logback loads it as a service, and then
 * does not search for an XML file, which would slow down the start.
 */
public final class StartupLogConfigurator extends ContextAwareBase implements Configurator {
    @Override
    public ExecutionStatus configure(LoggerContext context) {
        LoggingConfig defaults = SynapConfig.defaults().logging();
        LoggingSetup.addMainAppender(context, new ServerLogOutputFactory(context, defaults).standardError());
        LoggingSetup.setLevels(context, defaults);
        return ExecutionStatus.DO_NOT_INVOKE_NEXT_IF_ANY;
    }
}
