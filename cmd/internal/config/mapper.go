package config

import (
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/alecthomas/kong"

	"deliverystat/internal/humanize"
)

// collecting is a kong mapper that records a bad value and continues, where kong would stop at the
// first one. It also checks the tag oneof:"a,b", because kong's enum stops too.
type collecting struct {
	kong.Mapper
	into *parse
}

// Decode implements kong.Mapper.
func (c collecting) Decode(ctx *kong.DecodeContext, target reflect.Value) error {
	flag := ctx.Value.Name
	before := reflect.New(target.Type()).Elem()
	before.Set(target)
	if err := c.Mapper.Decode(ctx, target); err != nil {
		target.Set(before)
		c.into.reject(flag, "%v", err)
		return nil
	}
	if allowed := ctx.Value.Tag.Get("oneof"); allowed != "" {
		for _, v := range values(target) {
			if !slices.Contains(strings.Split(allowed, ","), v) {
				c.into.reject(flag, "%q is not one of %s", v, strings.ReplaceAll(allowed, ",", ", "))
			}
		}
	}
	return nil
}

// values returns the items of a list, or any other value of a flag as one item.
func values(v reflect.Value) []string {
	if list, ok := reflect.TypeAssert[[]string](v); ok {
		return list
	}
	return []string{fmt.Sprint(v.Interface())}
}

// collectingBool is collecting for flags without a value.
type collectingBool struct{ collecting }

// IsBool implements kong.BoolMapper.
func (collectingBool) IsBool() bool { return true }

// repeatable is the tag of a list whose flag adds to the list when it is given again. Other flags replace their value.
const repeatable = "repeatable"

// list reads "a, b,c".
func list(ctx *kong.DecodeContext, target reflect.Value) error {
	var value string
	if err := ctx.Scan.PopValueInto("list", &value); err != nil {
		return err
	}
	items := splitList(value)
	if ctx.Value.Tag.Has(repeatable) {
		items = slices.Concat(values(target), items)
	}
	target.Set(reflect.ValueOf(items))
	return nil
}

func splitList(value string) []string {
	items := []string{}
	for item := range strings.SplitSeq(value, ",") {
		if item = strings.TrimSpace(item); item != "" {
			items = append(items, item)
		}
	}
	return items
}

// mappers returns the mappers of all types that options have.
func (p *parse) mappers() []kong.Option {
	defaults := kong.NewRegistry().RegisterDefaults()
	wrap := func(m kong.Mapper) collecting { return collecting{m, p} }
	options := []kong.Option{
		kong.TypeMapper(reflect.TypeFor[[]string](), wrap(kong.MapperFunc(list))),
		kong.TypeMapper(reflect.TypeFor[time.Duration](), wrap(kong.MapperFunc(readDuration))),
		kong.KindMapper(reflect.Bool, collectingBool{wrap(defaults.ForType(reflect.TypeFor[bool]()))}),
	}
	for _, t := range []reflect.Type{
		reflect.TypeFor[string](), reflect.TypeFor[int](), reflect.TypeFor[int16](),
		reflect.TypeFor[int32](), reflect.TypeFor[int64](), reflect.TypeFor[float64](),
	} {
		options = append(options, kong.KindMapper(t.Kind(), wrap(defaults.ForType(t))))
	}
	return options
}

// readDuration rejects a bare number, which has no unit.
func readDuration(ctx *kong.DecodeContext, target reflect.Value) error {
	var value string
	if err := ctx.Scan.PopValueInto("duration", &value); err != nil {
		return err
	}
	d, err := humanize.ParseDuration(value)
	if err != nil {
		return errors.New(`want a duration such as 50ms, 30s, 24h, 7d, got "` + value + `"`)
	}
	target.SetInt(int64(d))
	return nil
}
