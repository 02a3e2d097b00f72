package dev.coracle.race.jraft;

import com.alipay.remoting.CustomSerializerManager;
import com.alipay.remoting.DefaultCustomSerializer;
import com.alipay.remoting.InvokeContext;
import com.alipay.remoting.rpc.RequestCommand;
import com.alipay.remoting.rpc.protocol.RpcRequestCommand;
import com.alipay.sofa.jraft.rpc.ProtobufMsgFactory;

/**
 * A serializer that makes SOFAJRaft's RPC layer send commands as raw bytes. By default, the RPC layer would serialize
 * them with Hessian, which is slower.
 */
final class CommandSerializer extends DefaultCustomSerializer {
    /** The class name under which this serializer is registered. Commands are byte arrays. */
    static final String TYPE = byte[].class.getName();

    private CommandSerializer() {}

    /**
     * Registers the serializers for commands and their responses with SOFAJRaft's RPC layer. May be called repeatedly.
     */
    static synchronized void register() {
        ProtobufMsgFactory.load();
        if (CustomSerializerManager.getCustomSerializer(TYPE) == null) {
            CustomSerializerManager.registerCustomSerializer(TYPE, new CommandSerializer());
        }
    }

    @Override
    public <T extends RequestCommand> boolean serializeContent(T request, InvokeContext context) {
        request.setContent((byte[]) ((RpcRequestCommand) request).getRequestObject());
        return true;
    }

    @Override
    public <T extends RequestCommand> boolean deserializeContent(T request) {
        ((RpcRequestCommand) request).setRequestObject(request.getContent());
        return true;
    }
}
