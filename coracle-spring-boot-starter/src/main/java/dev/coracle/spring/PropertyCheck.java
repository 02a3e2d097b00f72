package dev.coracle.spring;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Pattern;
import org.apache.commons.logging.LogFactory;
import org.springframework.beans.PropertyMatches;
import org.springframework.boot.context.properties.bind.BindException;
import org.springframework.boot.context.properties.bind.BindHandler;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.bind.UnboundConfigurationPropertiesException;
import org.springframework.boot.context.properties.bind.handler.NoUnboundElementsBindHandler;
import org.springframework.boot.context.properties.source.ConfigurationProperty;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.context.properties.source.UnboundElementsSourceFilter;
import org.springframework.core.env.Environment;

/** Refuses properties that Spring would silently ignore or misread, so that a member would start empty, alone or without TLS. */
final class PropertyCheck {
    /** What other programs call the settings for data, membership and security. */
    private static final Pattern SYNONYM = Pattern.compile("(ssl|tls|join).*|datadir|peeraddr|companions|certroles");

    /** What only a shell expands, an unresolved placeholder, invisible characters, and UTF-8 that was read as Latin-1. */
    private static final Pattern MANGLED =
            Pattern.compile("^[~\"']|\\$[{(\\w]|\\h$|[\\p{Cc}\\ufffd]|[\\xc2-\\xf4][\\x80-\\xbf]");

    private PropertyCheck() {}

    /** Throws an {@link IllegalArgumentException} that names the property and the reason. */
    static void run(RaftProperties properties, Environment environment) {
        try {
            Binder.get(environment)
                    .bind(
                            RaftProperties.PREFIX,
                            Bindable.of(RaftProperties.class),
                            new NoUnboundElementsBindHandler(BindHandler.DEFAULT, new UnboundElementsSourceFilter()));
        } catch (BindException e) {
            // Spring has bound the properties before, so other failures only mean that the application has its own
            // converters.
            if (e.getCause() instanceof UnboundConfigurationPropertiesException unbound) {
                unbound.getUnboundProperties().forEach(PropertyCheck::checkUnknown);
            }
        }
        Path directory = properties.dataDirectory();
        if (directory != null
                && !properties.inMemory()
                && !Files.isDirectory(directory)
                && MANGLED.matcher(directory.toString()).find()) {
            throw new IllegalArgumentException(RaftProperties.nameOf("dataDirectory") + ": \"" + directory
                    + "\" has a ~, a variable, quotes, or invisible or wrongly decoded characters; correct the path, or create"
                    + " the directory if that is its name");
        }
    }

    /** Applications may keep their own properties under the prefix, so only those that resemble a setting are refused. */
    private static void checkUnknown(ConfigurationProperty property) {
        String name = property.getName().getElement(1, ConfigurationPropertyName.Form.UNIFORM);
        String text = property.getName() + " (" + property.getOrigin() + "): is not a setting of Coracle";
        String[] similar = PropertyMatches.forField(name, RaftProperties.class, name.length() < 4 ? 0 : 2)
                .getPossibleMatches();
        if (similar.length > 0 || SYNONYM.matcher(name).matches()) {
            throw new IllegalArgumentException(text + "; correct or remove it"
                    + (similar.length > 0 ? ", see " + RaftProperties.nameOf(similar[0]) : ""));
        }
        LogFactory.getLog(PropertyCheck.class).warn(text);
    }
}
