using Crux.Cli.Compose;
using Crux.Documents;
using Crux.Intent;
using Crux.Intent.Lists;
using Crux.Placement;
using Crux.Scheduling;
using Google.Protobuf;

namespace Crux.Cli.Placement;

/// <summary>Which list or Compose project to apply.</summary>
internal sealed record ApplyListRequest(ListOrProject Source, ApplyTerms Terms);
