package dev.coracle.etcd.internal.port;

import dev.coracle.node.transport.HostPort;
import java.net.URI;
import java.net.URISyntaxException;
import java.util.List;

/** The URLs at which clients reach a server. */
public final class ClientUrls {
    private static final int MAX_URLS = 12;
    private static final int MAX_URL_CHARS = 300;

    private ClientUrls() {}

    /** Parses the URLs of a setting, or throws an {@link IllegalArgumentException} that names the setting. */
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
                || text.length() > MAX_URL_CHARS
                || HostPort.ofUrl(url).isEmpty()) {
            throw new IllegalArgumentException(rule);
        }
        return url;
    }

    public static boolean isEncrypted(URI url) {
        return "https".equals(url.getScheme());
    }

    /**
     * Returns the host and port of a URL that {@link #parse} has accepted. Use this method instead of
     * {@link URI#getHost}, which returns null for some valid host names, such as those with underscores.
     */
    public static HostPort address(URI url) {
        return HostPort.ofUrl(url).orElseThrow();
    }

    public static URI withPort(URI url, int port) {
        return URI.create(url.getScheme() + "://" + new HostPort(address(url).host(), port));
    }

    /**
     * Returns a URL that clients can connect to, by replacing a wildcard host with the host of the member's Raft
     * address.
     */
    public static URI reachable(URI url, String raftAddress) {
        HostPort address = address(url);
        String host = HostPort.parse(raftAddress, "raftAddress").host();
        return address.isWildcard() ? URI.create(url.getScheme() + "://" + new HostPort(host, address.port())) : url;
    }
}
