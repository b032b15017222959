"""Downloads a model from Hugging Face and converts it to GGUF for model_server.sh.

    model_to_gguf.py REPOSITORY REVISION OUTPUT

Supports only MiniLM and SmolLM2. llama.cpp's own converter needs PyTorch, and is not in the conda-forge package.
"""

import json
import sys
import tempfile
from pathlib import Path
from typing import Any

import gguf
import numpy as np
from huggingface_hub import snapshot_download
from safetensors import deserialize

Json = dict[str, Any]


def add_vocabulary(writer: gguf.GGUFWriter, tokenizer: Json) -> None:
    model = tokenizer["model"]
    tokens = sorted(model["vocab"], key=model["vocab"].get)
    special = {token["content"] for token in tokenizer["added_tokens"]}
    writer.add_token_types([gguf.TokenType.CONTROL if token in special else gguf.TokenType.NORMAL for token in tokens])
    if model["type"] == "WordPiece":
        # WordPiece marks the continuation of a word with "##", whereas llama.cpp marks the start with U+2581.
        tokens = [token if token in special else f"\u2581{token}".removeprefix("\u2581##") for token in tokens]
        writer.add_tokenizer_model("bert")
    else:
        writer.add_tokenizer_model("gpt2")
        writer.add_tokenizer_pre("smollm")
        writer.add_token_merges(model["merges"])
    writer.add_token_list(tokens)


def add_hyperparameters(writer: gguf.GGUFWriter, config: Json) -> None:
    writer.add_block_count(config["num_hidden_layers"])
    writer.add_context_length(config["max_position_embeddings"])
    writer.add_embedding_length(config["hidden_size"])
    writer.add_feed_forward_length(config["intermediate_size"])
    writer.add_head_count(config["num_attention_heads"])
    if config["model_type"] == "bert":
        writer.add_layer_norm_eps(config["layer_norm_eps"])
        writer.add_causal_attention(False)
        writer.add_pooling_type(gguf.PoolingType.MEAN)
        writer.add_token_type_count(config["type_vocab_size"])
    else:
        writer.add_layer_norm_rms_eps(config["rms_norm_eps"])
        writer.add_head_count_kv(config["num_key_value_heads"])
        writer.add_rope_freq_base(config["rope_theta"])
        writer.add_bos_token_id(config["bos_token_id"])
        writer.add_eos_token_id(config["eos_token_id"])


def add_tensors(writer: gguf.GGUFWriter, config: Json, weights: Path) -> None:
    names = gguf.get_tensor_name_map(gguf.MODEL_ARCH[config["model_type"].upper()], config["num_hidden_layers"])
    for source_name, tensor in sorted(deserialize(weights.read_bytes())):
        if source_name.startswith(("pooler.", "embeddings.position_ids")):
            continue
        name = names.get_name(source_name, try_suffixes=(".weight", ".bias"))
        if name is None:
            sys.exit(f"unsupported tensor {source_name}")
        raw = np.frombuffer(tensor["data"], np.uint8)
        values = gguf.dequantize(raw, gguf.GGMLQuantizationType[tensor["dtype"]]).reshape(tensor["shape"])
        if source_name.endswith(("q_proj.weight", "k_proj.weight")):
            # For rotary embeddings, Transformers pairs the two halves of a head, whereas llama.cpp pairs adjacent rows.
            half_head = config["hidden_size"] // config["num_attention_heads"] // 2
            values = values.reshape(-1, 2, half_head, values.shape[1]).swapaxes(1, 2).reshape(values.shape)
        quantize = config["model_type"] == "llama" and values.ndim == 2
        dtype = gguf.GGMLQuantizationType.Q8_0 if quantize else gguf.GGMLQuantizationType.F32
        writer.add_tensor(name, gguf.quantize(values, dtype), raw_dtype=dtype)


def main(repository: str, revision: str, output: str) -> None:
    with tempfile.TemporaryDirectory() as directory:
        files = ["config.json", "tokenizer.json", "model.safetensors"]
        snapshot_download(repository, revision=revision, allow_patterns=files, local_dir=directory)
        config = json.loads(Path(directory, "config.json").read_bytes())
        writer = gguf.GGUFWriter(output, config["model_type"])
        add_hyperparameters(writer, config)
        add_vocabulary(writer, json.loads(Path(directory, "tokenizer.json").read_bytes()))
        add_tensors(writer, config, Path(directory, "model.safetensors"))
    writer.write_header_to_file()
    writer.write_kv_data_to_file()
    writer.write_tensors_to_file()
    writer.close()


if __name__ == "__main__":
    main(*sys.argv[1:])
