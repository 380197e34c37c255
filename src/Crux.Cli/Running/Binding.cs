using Crux.Cli.Text;
using Crux.Operations;
using Grpc.Core;

namespace Crux.Cli.Running;

/// <summary>Says which operation a request runs, and how its result is written. The first form whose condition holds is used.</summary>
/// <param name="read">Makes the request, and checks it as far as that needs no node.</param>
internal sealed class Binding<TRequest>(Func<Values, TRequest> read) : IBinding
{
    private static readonly TimeSpan WatchPeriod = TimeSpan.FromSeconds(1);

    private readonly List<(Func<TRequest, bool>? When, Func<TRequest, Call> CallOf)> _calls = [];
    private readonly List<AnswerForm> _forms = [];
    private Func<TRequest, string?> _hordeOf = _ => null;
    private Func<TRequest, bool> _needsNode = _ => true;

    private bool _outlivesReader;

    public IReadOnlyList<AnswerForm> Forms => _forms;

    public Call Read(Values values)
    {
        var request = read(values);
        var call = _calls.First(it => it.When?.Invoke(request) != false).CallOf(request);
        return call with
        {
            NeedsNode = _needsNode(request),
            Horde = _hordeOf(request),
            OutlivesReader = _outlivesReader,
        };
    }

    /// <summary>The operation needs no node, or connects by itself.</summary>
    public Binding<TRequest> WithoutNode(Func<TRequest, bool>? when = null)
    {
        _needsNode = request => when?.Invoke(request) == false;
        return this;
    }

    /// <inheritdoc cref="Call.OutlivesReader"/>
    public Binding<TRequest> Serves()
    {
        _outlivesReader = true;
        return this;
    }

    /// <summary>The request names the horde in which the operation runs.</summary>
    public Binding<TRequest> InHorde(Func<TRequest, string?> hordeOf)
    {
        _hordeOf = hordeOf;
        return this;
    }

    /// <summary>One answer, whose JSON is the result itself.</summary>
    public Binding<TRequest> Answers<TResult>(
        Func<Session, TRequest, CancellationToken, Task<Outcome<TResult>>> operation,
        Action<Terminal, TRequest, TResult> text,
        Func<TRequest, bool>? when = null
    ) => Answers(operation, result => result, text, when);

    /// <summary>One answer.</summary>
    /// <param name="watches">Whether the operation is repeated every second, and its answer shown whenever it has changed.</param>
    public Binding<TRequest> Answers<TResult, TJson>(
        Func<Session, TRequest, CancellationToken, Task<Outcome<TResult>>> operation,
        Func<TResult, TJson> json,
        Action<Terminal, TRequest, TResult> text,
        Func<TRequest, bool>? when = null,
        Func<TRequest, bool>? watches = null
    ) =>
        Replies<TJson>(
            async (session, request, reply, cancellationToken) =>
            {
                var outcome = await operation(session, request, cancellationToken);
                reply.Answer(() => json(outcome.Value), terminal => text(terminal, request, outcome.Value));
                return outcome.Problem is { } problem ? reply.Fail(outcome.ExitCode, problem) : outcome.ExitCode;
            },
            when,
            watches
        );

    /// <summary>One answer, which <paramref name="answer"/> gives to the reply itself.</summary>
    public Binding<TRequest> Replies<TJson>(
        Func<Session, TRequest, IReply, CancellationToken, Task<int>> answer,
        Func<TRequest, bool>? when = null,
        Func<TRequest, bool>? watches = null
    )
    {
        _forms.Add(new(typeof(TJson), IsStream: false));
        if (watches is not null)
            _forms.Add(new(typeof(TJson), IsStream: true));
        _calls.Add((when, CallOf));
        return this;

        Call CallOf(TRequest request)
        {
            var once = new Call(
                (session, reply, cancellationToken) => answer(session, request, reply, cancellationToken)
            );
            return watches?.Invoke(request) == true ? Watch(once) : once;
        }
    }

    /// <summary>Many answers. The operation passes each item to its third argument, and returns the exit code.</summary>
    /// <param name="isEndless">Whether it goes on until the caller ends it.</param>
    public Binding<TRequest> Streams<TItem, TJson>(
        Func<Session, TRequest, Action<TItem>, CancellationToken, Task<int>> operation,
        Func<TItem, TJson> json,
        Action<Terminal, TRequest, TItem> text,
        Func<TRequest, bool> isEndless,
        Func<TRequest, bool>? when = null
    ) =>
        Tells<TJson>(
            (session, request, reply, cancellationToken) =>
                operation(
                    session,
                    request,
                    item => reply.Tell(() => json(item), terminal => text(terminal, request, item)),
                    cancellationToken
                ),
            isEndless,
            when
        );

    /// <summary>Many answers, which <paramref name="tell"/> gives to the reply itself.</summary>
    public Binding<TRequest> Tells<TJson>(
        Func<Session, TRequest, IReply, CancellationToken, Task<int>> tell,
        Func<TRequest, bool> isEndless,
        Func<TRequest, bool>? when = null
    )
    {
        _forms.Add(new(typeof(TJson), IsStream: true));
        _calls.Add((when, CallOf));
        return this;

        Call CallOf(TRequest request) =>
            new((session, reply, cancellationToken) => tell(session, request, reply, cancellationToken))
            {
                IsStream = true,
                IsEndless = isEndless(request),
            };
    }

    private static Call Watch(Call once)
    {
        return new(WatchAsync) { IsStream = true, IsEndless = true };

        // It ends only with the caller, or with a refusal. A node that does not answer is reported, and asked again.
        async Task<int> WatchAsync(Session session, IReply reply, CancellationToken cancellationToken)
        {
            while (true)
            {
                // The answer is collected first, so that half of one is never shown.
                var draft = reply.StartDraft();
                try
                {
                    await once.RunAsync(session.For(draft), draft, cancellationToken);
                }
                catch (RpcException problem) when (IsSilence(problem) && !cancellationToken.IsCancellationRequested)
                {
                    var (code, message) = NodeErrors.Explain(
                        problem,
                        session.Options,
                        new(Command: "") { HasCommandLine = reply is CommandRun }
                    );
                    draft = reply.StartDraft();
                    draft.Fail(code, message);
                }

                reply.Replace(draft);
                await Task.Delay(WatchPeriod, cancellationToken);
            }
        }
    }

    private static bool IsSilence(RpcException problem) =>
        problem.StatusCode is StatusCode.Unavailable or StatusCode.DeadlineExceeded or StatusCode.Internal;
}
