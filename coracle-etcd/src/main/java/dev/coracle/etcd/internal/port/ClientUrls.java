package dev.coracle.etcd.internal.port;

import java.net.URI;
import java.net.URISyntaxException;
import java.util.List;
import java.util.Set;

/** The URLs at which clients reach a server. */
public final class ClientUrls {
    private static final int MAX_URLS = 12;
    private static final int MAX_URL_CHARS = 300;
    private static final int MAX_PORT = 65_535;
    private static final Set<String> WILDCARDS = Set.of("0.0.0.0", "[::]");

    private ClientUrls() {}

    /** Reads the URLs of a setting, or throws an {@link IllegalArgumentException} that names it. */
    public static List<URI> parse(String setting, List<String> texts) {
        if (texts.size() > MAX_URLS) {
            throw new IllegalArgumentException(setting + ": " + texts.size() + " URLs, must be at most " + MAX_URLS);
        }
        return texts.stream().map(text -> parse(setting, text.strip())).toList();
    }

    private static URI parse(String setting, String text) {
        String rule = setting + ": \"" + text + "\" must be http://host:port or https://host:port";
        URI url;
        try {
            url = new URI(text.endsWith("/") ? text.substring(0, text.length() - 1) : text);
        } catch (URISyntaxException e) {
            throw new IllegalArgumentException(rule, e);
        }
        if (!("http".equals(url.getScheme()) || isEncrypted(url))
                || url.getPort() < 0
                || url.getPort() > MAX_PORT
                || text.length() > MAX_URL_CHARS
                || !url.toString().equals(url.getScheme() + "://" + url.getHost() + ":" + url.getPort())) {
            throw new IllegalArgumentException(rule);
        }
        return url;
    }

    public static boolean isEncrypted(URI url) {
        return "https".equals(url.getScheme());
    }

    public static URI withPort(URI url, int port) {
        return URI.create(url.getScheme() + "://" + url.getHost() + ":" + port);
    }

    /** A URL that others can use: one for all interfaces gets the host of the member's address. */
    public static URI reachable(URI url, String raftAddress) {
        String host = raftAddress.substring(0, raftAddress.lastIndexOf(':'));
        return WILDCARDS.contains(url.getHost())
                ? URI.create(url.getScheme() + "://" + host + ":" + url.getPort())
                : url;
    }
}
