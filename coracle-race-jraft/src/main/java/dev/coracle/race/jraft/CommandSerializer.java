package dev.coracle.race.jraft;

import com.alipay.remoting.CustomSerializerManager;
import com.alipay.remoting.DefaultCustomSerializer;
import com.alipay.remoting.InvokeContext;
import com.alipay.remoting.rpc.RequestCommand;
import com.alipay.remoting.rpc.protocol.RpcRequestCommand;
import com.alipay.sofa.jraft.rpc.ProtobufMsgFactory;

/** Has SOFAJRaft's RPC send a command as the bytes that it is. By default it would go through Hessian, which takes time. */
final class CommandSerializer extends DefaultCustomSerializer {
    /** The name by which the RPC knows commands. */
    static final String TYPE = byte[].class.getName();

    private CommandSerializer() {}

    /** Makes commands and their answers known in this process. */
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
